// The oracle's suspended tasks, signals, awaited children and replacements.
#include <algorithm>
#include <functional>

#include "tests/model/ledger/oracle.h"

namespace baton::center::model {

void Oracle::suspend(TaskId id, const Operation& op) {
  OracleTask& task = tasks[id];
  save(task, id, op);
  --task.attempt;
  if (is_gone(id)) return come_back(id, Cause::kSuspended, task.token, task.session);
  if (!has(Mistake::kSuspendIsMortal)) task.ttl_at = task.wait_timeout = 0;
  OracleWait& wait = task.wait.emplace(OracleWait{std::nullopt, op.signal, op.children});
  if (op.workflow) wait.news = op.workflow->news;
  if (op.delay) wait.until = real + op.delay->count();
  move(id, follow_wait(id), Cause::kSuspended, task.token, task.session);
  task.postponed = true;
  task.has_migrated = task.lost_its_agent = false;
  if (has(Mistake::kSuspendFreesKey)) release_key(id);
  if (task.total_at != 0 && task.total_at <= now) end_wait(id);
  if (op.children) break_circles(id);
}

// Returns the state that the task's wait asks for, if it has one, and sets the timer of a delay.
TaskState Oracle::follow_wait(TaskId id) {
  OracleTask& task = tasks[id];
  if (!task.wait) return TaskState::kReady;
  const OracleWait wait = *task.wait;
  const bool is_over =
      (wait.until && *wait.until <= real) ||
      (wait.news ? task.news > *wait.news : task.signals.contains(wait.signal)) ||
      (has(Mistake::kAnySignalWakes) && !wait.signal.empty() && !task.signals.empty()) ||
      (wait.children && children_with(id, Bond::kOpen) + children_pending(id) == 0);
  if (is_over) return TaskState::kReady;
  if (!wait.until) return TaskState::kBlocked;
  task.deadline = *wait.until;
  task.backs_off = true;
  return TaskState::kDelayed;
}

// The model never reaches the cluster's bound.
Status Oracle::signal(TaskId id, const Signal& sent, std::uint64_t request) {
  OracleTask& task = tasks[id];
  if (sent.value.size() > 1024) return {ErrorCode::kTooLarge, ""};
  if (sent.name.empty() || sent.value.empty()) return {ErrorCode::kInvalidArgument, ""};
  if (request != 0 && task.forgotten_requests.contains(request)) return {};
  if (!task.may_run_again() || task.acked) return conflict();
  if (task.signals.contains(sent.name)) {
    if (has(Mistake::kLastSignalWins)) task.signals[sent.name] = sent.value;
    return {};
  }
  if (task.signals.size() == 32) return {ErrorCode::kTooLarge, ""};
  task.signals[sent.name] = sent.value;
  workflows.insert(id);
  if (since(Rules::k8)) {
    task.signal_arrivals[sent.name] = count_news(id, sent.name);
    task.signal_requests[sent.name] = request;
  }
  wake_by_news(id, Cause::kSignal);
  if (task.waits() && task.wait && !task.wait->news && task.wait->signal == sent.name)
    unblock(id, Cause::kSignalled);
  return {};
}

// REQUIRES: the attempt was taken back.
void Oracle::lose_steps(TaskId id) {
  OracleTask& task = tasks[id];
  task.checkpoint = {};
  task.has_steps = false;
  if (has(Mistake::kLostStepsRestart))
    return come_back(id, Cause::kUnreachable, task.token, task.session);
  task.reason.reset();
  end(id, TaskState::kDead, Cause::kStepsLost, task.token, task.session);
}

// The parent has saved a step, or has ended.
void Oracle::let_children_go(TaskId parent) {
  std::vector<TaskId> children = children_of(parent);
  std::ranges::sort(children);
  for (const TaskId id : children) {
    OracleTask& child = tasks[id];
    if (!child.kept_for_parent || (!child.parent_can_know && tasks[parent].may_run_again()))
      continue;
    child.kept_for_parent = false;
    let_go_.push_back(id);
  }
}

bool Oracle::waits_for_others(TaskId id) {
  const OracleTask& task = tasks[id];
  return task.unfinished() &&
         (task.state == TaskState::kBlocked || task.state == TaskState::kPending || task.is_parent);
}

// Returns the tasks that wait directly for this one.
std::vector<Oracle::Waiter> Oracle::next_waiters(Waiter at) {
  const auto [id, holds_up_series] = at;
  std::vector<Waiter> found;
  for (const TaskId other : alive_) {
    const auto bond = tasks[other].after.find(id);
    if (bond != tasks[other].after.end() && bond->second != Bond::kOver)
      found.emplace_back(other, true);
  }
  const OracleTask& task = tasks[id];
  if (const TaskId parent = task.options.parent) {
    const std::optional<OracleWait>& wait = tasks[parent].wait;
    found.emplace_back(parent, task.options.awaited || (wait && wait->children));
  }
  if (holds_up_series && task.order_key) {
    const OracleOrderKey& key = queue_of(task).order_keys[*task.order_key];
    auto next = key.holder == id ? key.series.begin() : std::ranges::find(key.series, id);
    for (; next != key.series.end(); ++next) {
      const bool waits = !tasks[*next].redriven || key.holder == id;
      if (*next != id && waits && !shards[next->shard()].removed) found.emplace_back(*next, true);
    }
  }
  std::erase_if(found, [this](Waiter waiter) { return !waits_for_others(waiter.first); });
  return found;
}

// Returns the tasks that cannot finish before this one, without regard to its own series.
std::set<TaskId> Oracle::waiting_for(TaskId id) {
  std::set<TaskId> found;
  std::set<Waiter> visited;
  const std::function<void(Waiter)> visit = [&](Waiter at) {
    for (const Waiter& next : next_waiters(at)) {
      found.insert(next.first);
      if (visited.insert(next).second) visit(next);
    }
  };
  visit({id, false});
  return found;
}

bool Oracle::would_close_circle(TaskId earlier, const OracleTask& replacement) {
  const OracleOrderKey& key = queue_of(replacement).order_keys[*replacement.order_key];
  const bool is_alone = key.holder == earlier && key.series.empty();
  if (!since(Rules::k8) || (is_alone && replacement.options.after.empty())) return false;
  const std::set<TaskId> waiters = waiting_for(earlier);
  for (TaskId other : replacement.options.after) {
    while (tasks.contains(other) && tasks[other].kept && tasks[other].replaced_by)
      other = tasks[other].replaced_by;
    if (waiters.contains(other)) return true;
  }
  return std::ranges::any_of(waiters, [&](TaskId id) {
    return tasks[id].may_run_again() && tasks[id].queue == replacement.queue &&
           tasks[id].order_key == replacement.order_key;
  });
}

// Each task waits for the next. One stops waiting for a task with `latest`, or else passes a holder.
bool Oracle::break_circle(const std::vector<TaskId>& circle) {
  for (std::size_t i = 0; i + 1 < circle.size(); ++i) {
    OracleTask& task = tasks[circle[i]];
    const auto bond = task.after.find(circle[i + 1]);
    if (bond == task.after.end() || bond->second == Bond::kOver || !tasks[bond->first].is_latest)
      continue;
    bond->second = Bond::kOver;
    if (task.blocked_on() == 0 && task.state != TaskState::kPending)
      unblock(circle[i], Cause::kUnblocked);
    return true;
  }
  for (std::size_t i = 0; i + 1 < circle.size(); ++i) {
    const OracleTask& task = tasks[circle[i]];
    if (!task.redriven || !task.order_key || tasks[circle[i + 1]].blocked_on() == 0) continue;
    OracleOrderKey& key = queue_of(task).order_keys[*task.order_key];
    if (key.holder != circle[i + 1] || std::erase(key.series, circle[i]) == 0) continue;
    key.series.insert(key.series.begin(), std::exchange(key.holder, circle[i]));
    unblock(circle[i], Cause::kUnblocked);
    return true;
  }
  return false;
}

void Oracle::break_circles(TaskId id) {
  if (!since(Rules::k8)) return;
  if (id) suspects_.push_back(id);
  std::set<Waiter> visited;
  std::vector<Waiter> path;
  const std::function<bool(Waiter)> breaks_one = [&](Waiter at) {
    if (const auto again = std::ranges::find(path, at); again != path.end()) {
      std::vector circle{at.first};
      for (auto back = path.end(); back != again;) circle.push_back((--back)->first);
      return break_circle(circle);
    }
    if (!visited.insert(at).second) return false;
    path.push_back(at);
    const bool has_broken = std::ranges::any_of(next_waiters(at), breaks_one);
    path.pop_back();
    return has_broken;
  };
  for (const TaskId suspect : std::exchange(suspects_, {})) {
    do visited.clear();
    while (waits_for_others(suspect) && breaks_one({suspect, true}));
  }
}

// Applies the option `latest` of a new task, which has no state yet.
void Oracle::replace_by(TaskId id) {
  OracleTask& task = tasks[id];
  task.replaceable = true;
  task.is_latest = since(Rules::k8);
  task.first_asked = real;
  for (const TaskId other : std::set<TaskId>(alive_)) {
    OracleTask& earlier = tasks[other];
    if (other == id || earlier.queue != task.queue || earlier.order_key != task.order_key) continue;
    if (earlier.is_latest && earlier.may_run_again() && !earlier.newer) earlier.newer = id;
    if (!earlier.replaceable || !earlier.waits()) continue;
    if (would_close_circle(other, task)) {
      earlier.replaceable = false;
      continue;
    }
    if (!has(Mistake::kMaxDelayRestarts)) task.first_asked = earlier.first_asked;
    earlier.replaced_by = id;
    earlier.reason.reset();
    end(other, TaskState::kCancelled, Cause::kReplaced);
  }
  if (task.options.max_delay == Millis(0)) return;
  const std::int64_t bound = task.first_asked + task.options.max_delay.count();
  if (task.delay_end > bound) task.delay_end = bound;
  if (real >= bound && task.priority < 10) ++task.priority;
}

}  // namespace baton::center::model
