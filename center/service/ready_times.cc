#include "center/service/ready_times.h"

#include <algorithm>
#include <chrono>
#include <cstdint>

namespace baton::center {

void ReadyTimes::start(MonoTime now) {
  started_ = now;
  since_.clear();
}

void ReadyTimes::add(const std::vector<Transition>& transitions, MonoTime now) {
  for (const Transition& step : transitions) {
    const std::uint64_t end = step.first.value() + step.count;
    if (step.from == TaskState::kReady && !since_.empty())
      since_.erase(since_.lower_bound(step.first), since_.lower_bound(TaskId(end)));
    if (step.to != TaskState::kReady || step.from == TaskState::kNone) continue;
    for (std::uint64_t task = step.first.value(); task < end && since_.size() < kTasksMax; ++task)
      since_[TaskId(task)] = now;
  }
}

Millis ReadyTimes::longest_wait(const Ledger& ledger, QueueId queue, Millis since_entry,
                                MonoTime now) const {
  const auto until_now = [now](MonoTime at) { return std::chrono::floor<Millis>(now - at); };
  Millis longest(0);
  ledger.visit_oldest_ready(queue, [&](TaskId task, Millis age) {
    if (ledger.waits_for_rate(task)) return;
    const auto noted = since_.find(task);
    longest =
        std::max(longest, noted == since_.end() ? std::min(age + since_entry, until_now(started_))
                                                : until_now(noted->second));
  });
  return longest;
}

}  // namespace baton::center
