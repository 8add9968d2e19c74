// Maintenance: does what no client asks for.
//
// Every door clears what its own manager has left behind. The one at the first manager that is up also
// clears up after dead managers, expires queues, trims long ones, and finds dead tasks. It does no harm
// if two do so for a moment.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "gateway/amqp/broker/dead_lettering.h"
#include "gateway/amqp/cluster/consumers.h"

namespace baton::amqp {

// A queue with x-expires is written again when it is used, but at most this often.
Duration touch_interval(const Queue& queue);

class Maintenance {
 public:
  struct Parts {
    Loop& loop;
    Registry& registry;
    Consumers& consumers;
    DeadLettering& dead_lettering;
    Login& login;
    CatalogAccess& catalog;
    Drops& drops;
    std::function<v1::Holder()> door;
    std::function<std::vector<std::string>()> others_up;
    std::function<bool(std::uint64_t connection)> is_open;
  };

  // The parts must outlive this object.
  explicit Maintenance(Parts parts) : parts_(std::move(parts)) {}

  // Call it a few times a second while there are queues or bindings.
  void tick();
  // Deletes the exclusive queues of a connection that is ending.
  void clear_connection(std::uint64_t connection, const Ticket& ticket);
  void on_expired(const ExpiredTasks& expired);
  // Lets the oldest messages die that exceed the queue's length limits. `done` may run inside the call.
  void trim(const QueuePtr& queue, const Closure& done, int rounds_left = 64);

 private:
  [[nodiscard]] bool is_first_up() const;
  [[nodiscard]] bool is_gone(const v1::Holder& holder, const v1::Holder& door) const;
  void sweep_bindings();
  void tend(const QueuePtr& queue, const v1::Holder& door, bool sweeps);
  void clear(const QueuePtr& queue, const Registry::Planner& plan);
  void expire_if_unused(const QueuePtr& queue, Duration grace);
  void count(const std::string& cursor);
  void on_count(const QueuePtr& queue, const client::QueueInfo& info);
  void forget(const QueuePtr& deleted, const Result<client::QueueDetail>& told);

  const Parts parts_;
  bool leads_ = false;
  bool is_sweeping_ = false;
  bool is_counting_ = false;  // in this round
  bool is_busy_ = false;      // with a round of questions
  MonoTime began_{};          // that round
  MonoTime current_since_{};  // the catalog
  MonoTime next_round_{};
  MonoTime next_sweep_{};
  MonoTime next_count_{};
  std::vector<std::uint64_t> counts_;         // of the watched queues, in this round
  std::vector<std::uint64_t> last_counts_;    // in the last round that counted
  std::map<std::string, MonoTime> up_at_;     // when each manager that holds something was last up
  std::map<std::string, QueuePtr> to_count_;  // by Baton's queue
  std::set<std::uint64_t> trimming_;          // ids of queues
  std::set<std::uint64_t> clearing_;          // likewise
  JobGate gate_;
};

}  // namespace baton::amqp
