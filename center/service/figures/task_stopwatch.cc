#include "center/service/figures/task_stopwatch.h"

#include <algorithm>

namespace baton::center {

TaskStopwatch::TaskStopwatch(const Ledger& ledger, std::size_t tasks_max)
    : ledger_(ledger), tasks_max_(tasks_max) {
  for (const ShardId shard : ledger.shards()) sure_from_[shard] = ledger.created_hi(shard);
}

void TaskStopwatch::add_claim(TaskId task) {
  if (claimed_.size() >= tasks_max_) return;
  const Result<TaskView> view = ledger_.find(task);
  if (const std::optional<Millis> held = view.ok() ? view.value().duration : std::nullopt)
    claimed_[task.value()] = ledger_.real_time() - *held;
}

std::optional<Millis> TaskStopwatch::stop(Since& since, std::uint64_t task) {
  const auto noted = since.extract(task);
  return noted ? std::optional(ledger_.real_time() - noted.mapped()) : std::nullopt;
}

std::optional<Millis> TaskStopwatch::age_if_always_ready(TaskId task) const {
  const auto sure = sure_from_.find(task.shard());
  if (sure != sure_from_.end() && task.offset() < sure->second) return std::nullopt;
  return ledger_.queue_of(task) ? std::optional(ledger_.age_of(task)) : std::nullopt;
}

std::optional<Millis> TaskStopwatch::add(const Transition& step) {
  if (step.from == TaskState::kNone) return std::nullopt;
  // Each claim has its own token, so a transition that is measured has one task.
  std::optional<Millis> took;
  for (std::uint64_t task = step.first.value(); task < step.first.value() + step.count; ++task) {
    if (step.from == TaskState::kReady) took = stop(ready_, task);
    if (step.from == TaskState::kClaimed) took = stop(claimed_, task);
    if (step.to == TaskState::kClaimed && claimed_.size() < tasks_max_)
      claimed_[task] = ledger_.real_time();
    if (step.to != TaskState::kReady) continue;
    if (ready_.size() < tasks_max_) {
      ready_[task] = ledger_.real_time();
    } else {
      Offset& sure = sure_from_[step.first.shard()];
      sure = std::max(sure, TaskId(task).offset().next());
    }
  }
  if (step.to == TaskState::kClaimed) return took ? took : age_if_always_ready(step.first);
  return step.from == TaskState::kClaimed ? took : std::nullopt;
}

}  // namespace baton::center
