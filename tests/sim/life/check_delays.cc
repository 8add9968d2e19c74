#include <optional>

#include "tests/sim/life/life_checkers.h"

namespace baton::check {
namespace {

// Returns nullopt if the task has no delay or start time.
std::optional<Duration> earliest_of(const LifeTasks& tasks, const LifeTask& task) {
  if (task.wish == nullptr) return std::nullopt;
  const TaskOptions& options = task.wish->options;
  if (options.not_before.ms != 0)
    return tasks.book.time_of(options.not_before) - tasks.book.calendar_spread();
  // A delay starts when a manager accepts the task, so not before the request.
  if (options.delay > Millis(0)) return task.asked_at + tasks.book.least_of(options.delay);
  return std::nullopt;
}

}  // namespace

std::vector<Violation> check_delays(const LifeTasks& tasks) {
  std::vector<Violation> found;
  for (const auto& [id, task] : tasks.tasks) {
    const std::optional<Duration> earliest = earliest_of(tasks, task);
    if (!earliest) continue;
    for (const LifeClaim& claim : task.claims) {
      if (claim.time >= *earliest || task.was_acted(TaskAction::kRedrive, claim.at)) continue;
      if (task.was_acted(TaskAction::kRunNow, claim.at)) continue;
      const auto early = std::chrono::duration_cast<Millis>(*earliest - claim.time);
      found.push_back({"L4",
                       "task " + baton::to_string(id) + " was delivered " +
                           std::to_string(early.count()) + " ms before its time",
                       id});
      break;
    }
  }
  return found;
}

}  // namespace baton::check
