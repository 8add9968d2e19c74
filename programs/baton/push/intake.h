// Intake: makes the consumer claim only as many tasks as the Throttle allows, and says when it pauses.
//
// It also counts the tasks of -n, because a task that is passed over as a probe must not count.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

#include "client/consumer.h"
#include "common/base/loop.h"
#include "programs/baton/push/throttle.h"

namespace baton::push {

class Intake {
 public:
  // Takes over `tasks_max` from the options. Destroy the intake only when `loop` has stopped.
  Intake(Loop& loop, client::ConsumerOptions& options);

  // Call this before the consumer has a task. The consumer must outlive the loop's run.
  void control(client::Consumer& consumer);

  // These four are as in Throttle.
  [[nodiscard]] std::optional<Millis> pass_over(TaskId task) { return throttle_.pass_over(task); }
  [[nodiscard]] Millis delay() const { return throttle_.delay(loop_.now()); }
  [[nodiscard]] Millis backoff(TaskId task, std::uint64_t random) const {
    return throttle_.backoff(task, random);
  }
  [[nodiscard]] bool is_endpoint_at_fault() const {
    return throttle_.is_endpoint_at_fault(loop_.now());
  }

  // Each request that begins must end or be dropped. Do that before its claim ends, so that the
  // consumer does not ask for the next task.
  [[nodiscard]] Throttle::Request begin(TaskId task);
  void end(const Throttle::Request& request, Outcome outcome, Millis retry_after);
  void drop();

  // Returns true if the intake has stopped the consumer because `tasks_max` tasks have come.
  [[nodiscard]] bool has_enough() const { return tasks_left_ == 0U; }
  // Returns true if it has stopped the consumer because a pause has outlasted `wait_max` and a minute.
  [[nodiscard]] bool has_given_up() const { return has_given_up_; }

 private:
  void adjust();
  void give_up_if_due();

  Loop& loop_;
  client::Consumer* consumer_ = nullptr;
  Throttle throttle_;
  std::optional<std::uint64_t> tasks_left_;
  const std::optional<Duration> wait_max_;
  std::size_t open_ = 0;
  bool has_given_up_ = false;
  Loop::TimerId timer_ = 0;
  MonoTime timer_at_ = MonoTime::max();
};

}  // namespace baton::push
