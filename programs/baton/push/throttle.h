// Throttle: decides from the outcomes of requests how many may be open, and when. It does no I/O.
//
// The sender pauses when the endpoint is in trouble. It then sends single requests, the probes, at
// intervals that double, until one of them is answered. A busy endpoint also lowers the number of
// open requests for a while.
//
// A task that fails again says nothing new about the endpoint, since it may be at fault itself. So it
// neither pauses nor slows the sender, and it is a probe only if there is no better task.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>

#include "common/base/ids.h"
#include "common/base/time.h"

namespace baton::push {

enum class Outcome : std::uint8_t {
  kAnswered,  // The endpoint works, and the task has ended.
  kFailed,    // The endpoint answers, but with a failure.
  kNotSent,   // The request has not reached the endpoint.
  kDoubtful,  // The task may be at fault, or the endpoint.
  kBusy,      // The endpoint asks for fewer requests.
};

class Throttle {
 public:
  static constexpr Millis kIntervalMin = std::chrono::seconds(1);
  static constexpr Millis kIntervalMax = std::chrono::seconds(30);
  static constexpr Millis kBackoffMax = std::chrono::minutes(5);
  // So many different tasks in a row are not all at fault.
  static constexpr std::size_t kSeveralTasks = 3;
  // The longest waits for Retry-After. It may concern one task alone, until several are refused.
  static constexpr Millis kWaitForOneMax = std::chrono::seconds(5);
  static constexpr Millis kWaitForSeveralMax = std::chrono::minutes(5);
  // A lowered number of open requests rises by one for so many answers, and lasts this long.
  static constexpr std::size_t kAnswersPerStep = 4;
  static constexpr Millis kSlowFor = std::chrono::seconds(30);
  static constexpr std::size_t kTasksRememberedMax = 10'000;

  struct Request {
    TaskId task;
    std::uint64_t pause = 0;  // For a probe, the number of its pause.
  };

  explicit Throttle(std::size_t open_max) : open_max_(open_max), window_(open_max) {}

  // Returns how many requests may be open, including the `open` ones.
  [[nodiscard]] std::size_t allowed(std::size_t open, MonoTime now) const;
  // Returns when allowed() next rises by itself, or MonoTime::max().
  [[nodiscard]] MonoTime next_change(MonoTime now) const;
  // Returns when the current pause began, if there is one.
  [[nodiscard]] std::optional<MonoTime> paused_since() const { return paused_since_; }
  // Returns for how long to postpone a task that could not be sent.
  [[nodiscard]] Millis delay(MonoTime now) const;
  // Returns for how long to postpone a task that was refused without Retry-After. The time doubles with
  // each refusal. `random` spreads it, or tasks that were refused together would all return together.
  [[nodiscard]] Millis backoff(TaskId task, std::uint64_t random) const;
  // Returns true if so many tasks have failed lately that a refusal is not its task's fault.
  [[nodiscard]] bool is_endpoint_at_fault(MonoTime now) const;

  // Returns a delay if the task should make room for a better probe. Tasks that have failed less often
  // return earlier, and a task is passed over only once for each probe.
  [[nodiscard]] std::optional<Millis> pass_over(TaskId task);
  [[nodiscard]] Request begin(TaskId task, MonoTime now);
  // `retry_after` is 0 unless the response has named a time.
  void end(const Request& request, Outcome outcome, Millis retry_after, MonoTime now);

 private:
  void pause(MonoTime now);
  void note_answer(TaskId task);
  // Returns true if the task's previous request, if any, has not failed.
  bool note_failure(TaskId task);
  void slow_down(Millis retry_after, MonoTime now);
  void delay_next_probe(TaskId refused, Millis retry_after, MonoTime now);

  const std::size_t open_max_;
  std::size_t window_;  // Replaces open_max_ until slow_until_.
  MonoTime slow_until_{};
  std::size_t answers_ = 0;   // Since the window last changed.
  std::size_t halvings_ = 0;  // Since the sender last ran at full speed.

  std::optional<MonoTime> paused_since_;
  std::uint64_t pauses_ = 0;
  Millis interval_{0};
  MonoTime next_probe_{};
  std::set<TaskId> refused_;  // In this pause; at most kSeveralTasks.

  std::map<TaskId, int> failures_;   // Of each task, since it was last answered.
  std::size_t failed_in_a_row_ = 0;  // Tasks that have failed for the first time.
  std::set<TaskId> passed_over_;     // Since the last request.
};

}  // namespace baton::push
