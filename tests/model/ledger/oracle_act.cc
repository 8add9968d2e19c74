// The oracle's handling of operators' actions on tasks.
#include <algorithm>
#include <set>
#include <utility>

#include "tests/model/ledger/oracle.h"

namespace baton::center::model {

ActOutcome Oracle::act_on(const ActOn& c) {
  ActOutcome outcome;
  for (const TaskId id : c.tasks) {
    if (!id.valid() || !shards.contains(id.shard())) {
      outcome.items.push_back({{ErrorCode::kNotFound, ""}, TaskState::kNone});
    } else if (!tasks.contains(id)) {
      const OracleShard& shard = shards.at(id.shard());
      const bool never = since(Rules::k6) && (shard.removed || is_missing(id));
      outcome.items.push_back(
          {{never ? ErrorCode::kNotFound : ErrorCode::kUnavailable, ""}, TaskState::kNone});
    } else if (tasks[id].finished() && !tasks[id].kept) {
      const bool may_be_repeated = c.action == TaskAction::kMessage;
      outcome.items.push_back({may_be_repeated ? act(id, c) : conflict(), TaskState::kNone});
    } else {
      const Status status = act(id, c);
      const bool ends = c.action == TaskAction::kCancel || c.action == TaskAction::kDiscard;
      const bool ignored = c.action == TaskAction::kSignal && status.ok() &&
                           tasks[id].signals.at(c.signal.name) != c.signal.value;
      outcome.items.push_back(
          {status, ends && status.ok() ? TaskState::kCancelled : seen(id), ignored});
    }
  }
  return outcome;
}

Status Oracle::act(TaskId id, const ActOn& c) {
  OracleTask& task = tasks[id];
  const bool held = task.state == TaskState::kHeld;
  switch (c.action) {
    case TaskAction::kCancel: {
      if (task.state == TaskState::kCancelled) return {};
      const bool claimed = task.state == TaskState::kClaimed && !has(Mistake::kCancelLeavesClaim);
      if (!task.waits() && !held && !claimed) return conflict();
      cancel(id, Cause::kCancelled, c.reason);
      return {};
    }
    case TaskAction::kMigrate:
    case TaskAction::kMigrateNow:
      return migrate(id, c);
    case TaskAction::kRedrive:
    case TaskAction::kForceRedrive:
      return redrive(id, c.action == TaskAction::kForceRedrive);
    case TaskAction::kDiscard:
      if (task.state == TaskState::kQuarantined && since(Rules::k5) &&
          !has(Mistake::kKeepsQuarantined)) {
        move(id, TaskState::kCancelled, Cause::kDiscarded, {}, {});
        return {};
      }
      if (task.state != TaskState::kDead) return conflict();
      task.result = {};
      end(id, TaskState::kCancelled, Cause::kDiscarded);
      return {};
    case TaskAction::kResume:
      return resume(id, c.reason);
    case TaskAction::kComplete:
      if (!held && !(task.acked && task.state == TaskState::kBlocked)) return conflict();
      task.reason = c.reason;
      end(id, TaskState::kDone, Cause::kCompleted);
      return {};
    case TaskAction::kKill:
      if (task.state == TaskState::kDead) return {};
      if (!held && (!task.waits() || task.state == TaskState::kPending)) return conflict();
      task.reason = c.reason;
      if (c.reason.empty()) task.reason.reset();
      end(id, TaskState::kDead, Cause::kKilled);
      return {};
    case TaskAction::kSignal:
      if (!since(Rules::k7)) break;
      return signal(id, c.signal, c.signal_id);
    case TaskAction::kMessage:
      if (!since(Rules::k8)) break;
      return message(id, c.message);
    case TaskAction::kRequestCancel:
      if (!since(Rules::k8)) break;
      return request_cancel(id);
    case TaskAction::kRunNow:
      if (!since(Rules::k6)) break;
      if (task.state != TaskState::kDelayed) return conflict();
      if (task.wait && task.wait->news)
        task.ahead += std::max(task.wait->until.value_or(real), real) - real;
      if (!task.backs_off) {
        move(id, TaskState::kReady, Cause::kRunNow, {}, {});
      } else if (!has(Mistake::kBackoffIsBinding)) {
        come_back(id, Cause::kRunNow, task.token, {});
      }
      return {};
  }
  return {ErrorCode::kInvalidArgument, ""};
}

Status Oracle::redrive(TaskId id, bool force) {
  OracleTask& task = tasks[id];
  if (task.state != TaskState::kDead) return conflict();
  if (shards[id.shard()].removed || is_missing(id)) return {ErrorCode::kDataLoss, ""};
  if (task.unborn) return conflict();
  if (task.acked && children_with(id, Bond::kFailed) > 0 && policy_of(task) == FailurePolicy::kFail)
    return conflict();
  const TaskId copied = task.options.retry_of;
  const bool has_newer = task.newer || (tasks.contains(copied) && tasks[copied].newer);
  if (has_newer && !force && !task.acked && task.order_key &&
      queue_of(task).order_keys[*task.order_key].holder != id)
    return conflict();
  if (!has(Mistake::kRedriveRemembers)) task.attempt = 0;
  task.expiries = task.taken_away = 0;
  task.failures = 0;
  task.reason = "";
  task.redriven = true;
  if (!task.pieces.empty()) {
    ++task.redrives;
    task.forced = force;
  }
  task.after.clear();
  task.ttl_at = task.total_at = 0;
  if (task.bond) task.bond = Bond::kOpen;  // even if an operator has dismissed its failure
  for (const TaskId other : alive_) {
    const auto bond = tasks[other].after.find(id);
    if (bond != tasks[other].after.end() && bond->second == Bond::kFailed)
      bond->second = Bond::kOpen;
  }
  const bool goes_on = !task.acked && join_series(id);
  if (has(Mistake::kRedriveWakes)) task.wait.reset();
  move(id, goes_on ? follow_wait(id) : TaskState::kBlocked, Cause::kRedriven, task.token, {});
  judge_parent(id);
  break_circles(id);
  return {};
}

Status Oracle::resume(TaskId id, const std::string& reason) {
  OracleTask& task = tasks[id];
  if (task.state == TaskState::kHeld) {
    task.reason = reason;
    come_back(id, Cause::kResumed, task.token, {});
    return {};
  }
  if (task.state != TaskState::kBlocked) return conflict();
  if (task.acked) {
    if (children_with(id, Bond::kFailed) == 0) return conflict();
    for (const TaskId child : children_of(id)) {
      if (tasks[child].bond == Bond::kFailed) tasks[child].bond = Bond::kOver;
    }
    if (!reason.empty()) task.reason = reason;
    note_resumed(id);
    judge_parent(id);
    return {};
  }
  if (task.after_with(Bond::kFailed) == 0) return conflict();
  for (auto& [other, bond] : task.after) {
    if (bond == Bond::kFailed) bond = Bond::kOver;
  }
  if (!reason.empty()) task.reason = reason;
  if (task.blocked_on() == 0) unblock(id, Cause::kResumed);
  if (tasks[id].state == TaskState::kBlocked) note_resumed(id);
  return {};
}

// Records a resume that leaves the task blocked.
void Oracle::note_resumed(TaskId id) {
  effects_.transitions.push_back(
      {id, 1, TaskState::kBlocked, TaskState::kBlocked, Cause::kResumed, Token(), SessionId()});
}

}  // namespace baton::center::model
