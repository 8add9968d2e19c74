#include <algorithm>
#include <optional>

#include "common/base/limits.h"
#include "tests/sim/life/life_checkers.h"

namespace baton::check {
namespace {

using Kind = QueueNote::Kind;

// Returns the queue's shortest default of this kind, or nullopt if it never had one.
std::optional<Millis> shortest_of(const LifeTasks& tasks, const std::string& queue, Kind kind) {
  std::optional<Millis> shortest;
  for (const QueueNote& change : tasks.book.changes()) {
    if (change.kind != kind || change.queue != queue || change.value == 0) continue;
    const Millis time = std::chrono::seconds(change.value);
    shortest = shortest ? std::min(*shortest, time) : time;
  }
  return shortest;
}

std::optional<Millis> stated_or(Millis stated, std::optional<Millis> of_queue) {
  return stated == Millis(0) ? of_queue : std::optional(stated);
}

bool was_purged(const LifeTasks& tasks, const LifeTask& task) {
  return std::ranges::any_of(tasks.book.changes(), [&](const QueueNote& change) {
    return change.kind == Kind::kPurge && change.queue == task.wish->queue;
  });
}

// Returns the shortest time limit that explains this end, or nullopt if there is none or another
// cause is possible.
std::optional<Millis> time_of_end(const LifeTasks& tasks, const LifeTask& task, FinalState state) {
  const TaskOptions& options = task.wish->options;
  const std::string& queue = task.wish->queue;
  if (state == FinalState::kCancelled && !was_purged(tasks, task)) {
    const auto life = stated_or(options.time_to_live, shortest_of(tasks, queue, Kind::kTimeToLive));
    if (!life || !tasks.may_have_expired(task)) return life;
    // A dead task is cancelled when it expires, so whatever explains its death explains that too.
    const auto death = time_of_end(tasks, task, FinalState::kDead);
    return death ? std::min(life, death) : std::nullopt;
  }
  if (state != FinalState::kDead || tasks.may_have_failed(task)) return std::nullopt;
  const auto total =
      stated_or(options.total_timeout, shortest_of(tasks, queue, Kind::kTotalTimeout));
  const auto wait = stated_or(options.wait_timeout, std::nullopt);
  return total && wait ? std::min(total, wait) : total ? total : wait;
}

void check_end(const LifeTasks& tasks, const LifeTask& task, FinalState state, Duration seen,
               std::vector<Violation>& found) {
  const std::optional<Millis> time = time_of_end(tasks, task, state);
  if (!time) return;
  const Duration was_there = seen - task.asked_at;
  // The center's clock may be 5% fast.
  if (was_there + kTickCap >= Duration(*time) * 100 / 106) return;
  found.push_back(
      {"L17",
       "task " + baton::to_string(task.task) + " was seen " + std::string(to_string(state)) + ' ' +
           std::to_string(std::chrono::duration_cast<Millis>(was_there).count()) +
           " ms after it was asked for, although it had " + std::to_string(time->count()) + " ms",
       task.task});
}

// Returns true if only the task's own time limits apply. A copy inherits the original's, and a
// child ends with its parent.
bool is_its_own(const LifeTask& task) {
  return task.wish != nullptr && !task.wish->options.retry_of && !task.wish->options.parent &&
         !task.was_acted_on();
}

}  // namespace

std::vector<Violation> check_early_ends(const LifeTasks& tasks) {
  std::vector<Violation> found;
  for (const auto& [id, task] : tasks.tasks) {
    if (!is_its_own(task)) continue;
    const std::size_t before = found.size();
    for (const LifeLook& look : task.looks) {
      if (found.size() == before) check_end(tasks, task, look.state, look.time, found);
    }
  }
  for (const ToldEnd& told : tasks.book.told_ends()) {
    const LifeTask* task = tasks.find(told.task);
    if (task != nullptr && is_its_own(*task)) check_end(tasks, *task, told.state, told.time, found);
  }
  return found;
}

}  // namespace baton::check
