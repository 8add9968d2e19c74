// The oracle's suspended tasks, signals, awaited children and replacements.
#include <algorithm>

#include "tests/model/ledger/oracle.h"

namespace baton::center::model {

void Oracle::suspend(TaskId id, const Operation& op) {
  OracleTask& task = tasks[id];
  save(task, id, op);
  --task.attempt;
  if (is_gone(id)) return come_back(id, Cause::kSuspended, task.token, task.session);
  if (!has(Mistake::kSuspendIsMortal)) task.ttl_at = task.wait_timeout = 0;
  OracleWait& wait = task.wait.emplace(OracleWait{std::nullopt, op.signal, op.children});
  if (op.delay) wait.until = real + op.delay->count();
  move(id, follow_wait(id), Cause::kSuspended, task.token, task.session);
  task.postponed = true;
  task.has_migrated = task.lost_its_agent = false;
  if (has(Mistake::kSuspendFreesKey)) release_key(id);
  if (task.total_at != 0 && task.total_at <= now) end_wait(id);
}

// Returns the state that the task's wait asks for, if it has one, and sets the timer of a delay.
TaskState Oracle::follow_wait(TaskId id) {
  OracleTask& task = tasks[id];
  if (!task.wait) return TaskState::kReady;
  const OracleWait wait = *task.wait;
  const bool is_over =
      (wait.until && *wait.until <= real) || task.signals.contains(wait.signal) ||
      (has(Mistake::kAnySignalWakes) && !wait.signal.empty() && !task.signals.empty()) ||
      (wait.children && children_with(id, Bond::kOpen) + children_pending(id) == 0);
  if (is_over) return TaskState::kReady;
  if (!wait.until) return TaskState::kBlocked;
  task.deadline = *wait.until;
  task.backs_off = true;
  return TaskState::kDelayed;
}

// The model never reaches the cluster's bound.
Status Oracle::signal(TaskId id, const Signal& sent) {
  OracleTask& task = tasks[id];
  if (sent.value.size() > 1024) return {ErrorCode::kTooLarge, ""};
  if (sent.name.empty() || sent.value.empty()) return {ErrorCode::kInvalidArgument, ""};
  if (!task.may_run_again() || task.acked) return conflict();
  if (task.signals.contains(sent.name)) {
    if (has(Mistake::kLastSignalWins)) task.signals[sent.name] = sent.value;
    return {};
  }
  if (task.signals.size() == 32) return {ErrorCode::kTooLarge, ""};
  task.signals[sent.name] = sent.value;
  effects_.transitions.push_back(
      {id, 1, TaskState::kNone, TaskState::kNone, Cause::kSignal, {}, {}});
  if (task.waits() && task.wait && task.wait->signal == sent.name) unblock(id, Cause::kSignalled);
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

// Applies the option `latest` of a new task, which has no state yet.
void Oracle::replace_by(TaskId id) {
  OracleTask& task = tasks[id];
  task.replaceable = true;
  task.first_asked = real;
  for (const TaskId other : std::set<TaskId>(alive_)) {
    OracleTask& earlier = tasks[other];
    if (!earlier.replaceable || !earlier.waits() || earlier.queue != task.queue ||
        earlier.order_key != task.order_key)
      continue;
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
