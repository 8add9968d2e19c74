// Consumers: the consumers at this door, which it keeps on record in the items of their queues.
//
// That is how other doors count them, and how auto-delete and exclusive consumers work everywhere.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <utility>

#include "gateway/amqp/routing/registry.h"

namespace baton::amqp {

class Consumers {
 public:
  using Id = std::uint64_t;

  // `door` returns the manager's name and the door's life.
  Consumers(Registry& registry, std::function<v1::Holder()> door)
      : registry_(registry), door_(std::move(door)) {}

  // Fails if an exclusive consumer here is in the way; record() finds those elsewhere. `on_gone` runs
  // in a later turn if the queue is deleted or taken away. Call remove() in any case.
  Refusal add(const QueuePtr& queue, bool exclusive, Closure on_gone, Id& id);
  void remove(const Queue& queue, Id id);
  // Brings the queue's item up to date.
  void record(const QueuePtr& queue, Registry::Done done);
  // Call it when the queue was written, or its record may be wrong.
  void reconcile(const std::string& name);

 private:
  using Key = std::pair<std::string, std::uint64_t>;  // the queue's name and id
  struct Here {
    std::map<Id, Closure> on_gone;
    bool exclusive = false;
  };

  [[nodiscard]] Plan plan(const Queue& queue) const;

  Registry& registry_;
  const std::function<v1::Holder()> door_;
  std::map<Key, Here> queues_;
  Id last_id_ = 0;
};

}  // namespace baton::amqp
