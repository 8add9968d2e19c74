// DeadLettering: publishes dead tasks to their queue's dead-letter exchange, and then discards them.
//
// The task's id is the idempotency key, so it does no harm if two doors do this at once, or one does
// it again after a crash. What fails stays dead, and Maintenance brings it back.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "gateway/amqp/cluster/outbox.h"
#include "gateway/amqp/cluster/pending.h"

namespace baton::amqp {

class DeadLettering {
 public:
  struct Dead {
    TaskId task;
    std::string_view reason;  // One of those in dead_letter.h. Without any it is only discarded.
    Ticket ticket = {};
  };

  // The referenced objects must outlive this one. The login is its own, because reading the payload
  // of a manager that is down delays all other questions.
  DeadLettering(Loop& loop, Logger& logger, Registry& registry, LengthLimits& length_limits,
                Drops& drops, std::unique_ptr<Login> login);

  // An adopted queue keeps its dead tasks for an operator, unless it has an exchange for them.
  [[nodiscard]] static bool cares_for(const Queue& queue) {
    return !queue.stored.adopted() || queue.arguments.dead_letter_exchange;
  }
  void add(const QueuePtr& queue, Dead dead);
  // Adds all that are dead in the queue, unless it is at work there.
  void search(const QueuePtr& queue);

  [[nodiscard]] std::uint64_t published() const { return published_; }

 private:
  struct Job {
    QueuePtr queue;
    std::deque<Dead> dead;
    std::optional<std::string> cursor;  // of the search
    bool is_slow = false;
  };
  struct Batch {
    Job& job;
    std::vector<Dead> dead;
    std::vector<std::optional<client::TaskContent>> contents;
    std::vector<TaskId> to_discard;
    std::size_t open = 0;
    Status trouble;
    std::map<TaskId, DropReason> dropped{};  // those of `to_discard` that were not published
  };

  Job& job_of(const QueuePtr& queue);
  void start_next_batch(Job& job);
  void on_slow(Batch& batch);
  void warn(const Batch& batch, const Status& why);
  void list(Job& job);
  void read(const std::shared_ptr<Batch>& batch);
  void publish(const std::shared_ptr<Batch>& batch);
  void discard(const std::shared_ptr<Batch>& batch);

  Loop& loop_;
  Logger& logger_;
  Registry& registry_;
  LengthLimits& length_limits_;
  Drops& drops_;
  const std::unique_ptr<Login> login_;
  std::map<std::uint64_t, Job> jobs_;  // By the queue's id. Each has one step under way.
  std::uint64_t published_ = 0;
  MonoTime warn_from_{};
  JobGate gate_;
};

}  // namespace baton::amqp
