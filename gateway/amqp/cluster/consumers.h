// Consumers: the consumers at this door, which it keeps on record in the items of their queues.
//
// That is how other doors count them, and how auto-delete, exclusive and single active consumers work
// everywhere.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <utility>

#include "gateway/amqp/cluster/pending.h"
#include "gateway/amqp/routing/registry.h"

namespace baton::amqp {

class Consumers {
 public:
  using Id = std::uint64_t;
  using OnChange = std::function<void(bool is_gone)>;

  // `door` returns the manager's name and the door's life.
  Consumers(Registry& registry, std::function<v1::Holder()> door)
      : registry_(registry), door_(std::move(door)) {}

  // Fails if an exclusive consumer here is in the way; record() finds those elsewhere. `on_change` runs
  // in a later turn, with true if the queue is deleted or taken away, and with false if is_active() may
  // have changed. Call remove() in any case.
  Refusal add(const QueuePtr& queue, bool exclusive, OnChange on_change, Id& id);
  // Keeps the ticket until the queue's item tells of it.
  void remove(const QueuePtr& queue, Id id, const Ticket& ticket);
  // The same, once the ledger has what the consumer's connection has given back so far.
  void remove_after(Pending& pending, const QueuePtr& queue, Id id);
  // With x-single-active-consumer, only the oldest consumer of the first door in the item is active.
  [[nodiscard]] bool is_active(const Queue& queue, Id id) const;
  // Brings the queue's item up to date.
  void record(const QueuePtr& queue, Registry::Done done);
  // Call it when the queue was written, or its record may be wrong.
  void reconcile(const std::string& name);

 private:
  using Key = std::pair<std::string, std::uint64_t>;  // the queue's name and id
  struct Here {
    std::map<Id, OnChange> on_change;
    bool exclusive = false;
  };

  [[nodiscard]] Plan plan(const Queue& queue) const;

  Registry& registry_;
  const std::function<v1::Holder()> door_;
  std::map<Key, Here> queues_;
  Id last_id_ = 0;
  JobGate gate_;
};

}  // namespace baton::amqp
