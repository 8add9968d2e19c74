#include "center/core/commands/apply_act.h"

#include <string>
#include <utility>

#include "center/core/decisions/circles.h"
#include "center/core/decisions/family.h"
#include "center/core/decisions/inbox.h"
#include "center/core/decisions/migrations.h"
#include "center/core/decisions/task_claims.h"
#include "center/core/decisions/task_moves.h"
#include "center/core/decisions/workflows.h"
#include "center/core/tasks/dead_rows.h"
#include "center/core/tasks/series.h"
#include "center/core/tasks/task_records.h"
#include "center/core/tasks/task_view.h"
#include "center/core/tasks/transition.h"
#include "common/base/task_reasons.h"

namespace baton::center {
namespace {

Status conflict(const TaskFacts& facts, const char* needed) {
  return {ErrorCode::kConflict,
          "the task is " + std::string(to_string(facts.state)) + ", " + needed};
}

// Returns true if the task is blocked by a failed child or dependency.
bool is_stuck(const Tables& tables, TaskId task, const TaskFacts& facts) {
  if (facts.state != TaskState::kBlocked) return false;
  if (is_acked(tables, facts)) {
    const Family* family = tables.families.families.find(task);
    return family != nullptr && family->failed > 0;
  }
  const OptionsRow* options = options_of(tables, facts);
  return options != nullptr && options->after_failed > 0;
}

Status act_cancel(Work& work, TaskId task, const TaskFacts& facts, const std::string& reason) {
  if (facts.state == TaskState::kCancelled) return {};
  const bool may =
      facts.waits() || facts.state == TaskState::kHeld || facts.state == TaskState::kClaimed;
  if (!may) return conflict(facts, "so it cannot be cancelled");
  if (facts.state == TaskState::kClaimed) {
    cancel_claim(work, facts.row, reason);
  } else {
    cancel(work, task, Cause::kCancelled, reason);
  }
  return {};
}

// Restarts a dead task with no attempts counted. A parent that was already acked goes back to
// waiting for its children, and a suspended task to its wait.
Status act_redrive(Work& work, TaskId task, const TaskFacts& facts, bool force) {
  if (facts.state != TaskState::kDead) return conflict(facts, "not dead");
  BATON_RETURN_IF_ERROR(may_redrive(work.tables, task, facts, force));
  Tables& tables = work.tables;
  TaskRow& row = tables.rows.edit(facts.row);
  row.attempt = row.failures = row.expiries = row.taken_away = 0;
  if (!tables.workflows[task].pieces.empty()) {
    ++tables.workflows.rows[task].redrives;
    tables.workflows.rows[task].forced = force;
  }
  forget_reason(tables, task);
  if (facts.options != kNoSlot) {
    // The original deadlines do not apply after a redrive.
    OptionsRow& options = tables.task_options.edit(facts.options);
    options.time_to_live_at_ms = options.total_at_ms = options.wait_until_ms = 0;
    options.ready_at_ms = 0;
  }
  const bool acked = row.acked;
  if (!acked && facts.order_key != kNoSlot) join_series(work, facts.order_key, task);
  const TaskState next = acked ? TaskState::kBlocked : waiting_state(tables, task, facts);
  transition(work, task, next, Cause::kRedriven, {.token = row.token});
  if (acked) judge_parent(work, task);
  // A search that has come by would go on from the task's old place in its series.
  if (tables.jobs.search.visits.find({task}) != nullptr) tables.jobs.search = {};
  break_circles(work, task);
  return {};
}

Status act_discard(Work& work, TaskId task, const TaskFacts& facts) {
  const bool both = work.since(Rules::k5);
  const bool may =
      facts.state == TaskState::kDead || (facts.state == TaskState::kQuarantined && both);
  if (!may) return conflict(facts, both ? "neither dead nor quarantined" : "not dead");
  transition(work, task, TaskState::kCancelled, Cause::kDiscarded);
  return {};
}

Status act_resume(Work& work, TaskId task, const TaskFacts& facts, const std::string& reason) {
  if (facts.state == TaskState::kHeld) {
    replace_reason(work, task, reason);
    requeue(work, facts.row, Cause::kResumed);
    return {};
  }
  if (!is_stuck(work.tables, task, facts))
    return conflict(facts, "neither held nor blocked by a task that failed");
  set_reason(work, task, reason);
  ignore_failed(work, task, facts);
  return {};
}

Status act_complete(Work& work, TaskId task, const TaskFacts& facts, const std::string& reason) {
  const bool may = facts.state == TaskState::kHeld ||
                   (facts.state == TaskState::kBlocked && is_acked(work.tables, facts));
  if (!may) return conflict(facts, "neither held nor waiting for its children");
  replace_reason(work, task, reason);
  finish(work, facts.row, Cause::kCompleted);
  return {};
}

Status act_kill(Work& work, TaskId task, const TaskFacts& facts, const std::string& reason) {
  if (facts.state == TaskState::kDead) return {};
  const bool may =
      facts.state == TaskState::kHeld || (facts.waits() && facts.state != TaskState::kPending);
  if (!may) return conflict(facts, "and only a waiting task can be killed");
  kill(work, task, Cause::kKilled, reason.empty() ? "killed by an operator" : reason);
  return {};
}

// The task keeps its reason, which says why its last attempt failed.
Status act_run_now(Work& work, TaskId task, const TaskFacts& facts) {
  if (facts.state != TaskState::kDelayed) return conflict(facts, "not delayed");
  if (facts.row != kNoSlot) {
    skip_wait(work, task);
    requeue(work, facts.row, Cause::kRunNow);
    return {};
  }
  transition(work, task, TaskState::kReady, Cause::kRunNow);
  // Only now, because the transition finds the task in the index of delays by this time.
  if (facts.options != kNoSlot) work.tables.task_options.edit(facts.options).ready_at_ms = 0;
  return {};
}

Status act(Work& work, TaskId task, const TaskFacts& facts, const ActOn& command) {
  switch (command.action) {
    case TaskAction::kCancel:
      return act_cancel(work, task, facts, command.reason);
    case TaskAction::kRedrive:
    case TaskAction::kForceRedrive:
      return act_redrive(work, task, facts, command.action == TaskAction::kForceRedrive);
    case TaskAction::kDiscard:
      return act_discard(work, task, facts);
    case TaskAction::kResume:
      return act_resume(work, task, facts, command.reason);
    case TaskAction::kComplete:
      return act_complete(work, task, facts, command.reason);
    case TaskAction::kKill:
      return act_kill(work, task, facts, command.reason);
    case TaskAction::kMigrate:
    case TaskAction::kMigrateNow:
      return act_migrate(work, facts, command);
    case TaskAction::kRunNow:
      if (!work.since(Rules::k6)) break;
      return act_run_now(work, task, facts);
    case TaskAction::kSignal:
      if (!work.since(Rules::k7)) break;
      return send_signal(work, task, facts, command.signal, command.signal_id);
    case TaskAction::kMessage:
      if (!work.since(Rules::k8)) break;
      return send_message(work, task, facts, command.message);
    case TaskAction::kRequestCancel:
      if (!work.since(Rules::k8)) break;
      return request_cancel(work, task, facts);
  }
  return {ErrorCode::kInvalidArgument, "no such action"};
}

ActedItem act_on(Work& work, TaskId task, const ActOn& command) {
  Tables& tables = work.tables;
  const Shard* shard = task.valid() ? tables.members.find_shard(task.shard()) : nullptr;
  if (shard == nullptr) return {{ErrorCode::kNotFound, "no task has this id"}};
  if (task.offset() >= shard->created_hi()) {
    if (work.since(Rules::k6) && shard->is_gone(task.offset()))
      return {{ErrorCode::kNotFound, "its shard was sealed or removed without it"}};
    return {{ErrorCode::kUnavailable, "the ledger does not know the task yet"}};
  }
  TaskFacts facts = facts_of(tables, task);
  if (is_lost(tables, task, facts)) {
    const bool may = command.action == TaskAction::kDiscard && work.since(Rules::k5);
    if (!may) return {{ErrorCode::kConflict, "its manager was removed"}, TaskState::kQuarantined};
    quarantine(work, task, Cause::kRemoved, "");
    facts = facts_of(tables, task);
  }
  // The task is forgotten, so the ledger cannot tell how it ended.
  if (facts.state == TaskState::kDone && !facts.queue) {
    if (command.action == TaskAction::kMessage) return {act(work, task, facts, command)};
    return {{ErrorCode::kConflict, "the task has ended, and nothing of it is kept"}};
  }
  Status status = act(work, task, facts, command);
  const bool ignored = command.action == TaskAction::kSignal && status.ok() &&
                       ignores_signal(tables, task, command.signal);
  // A cancelled or discarded task may be forgotten at once, and state_of() would then return done.
  const bool ends = command.action == TaskAction::kDiscard || command.action == TaskAction::kCancel;
  const TaskState state = ends && status.ok() ? TaskState::kCancelled : state_of(tables, task);
  return {std::move(status), state, ignored};
}

}  // namespace

Status may_redrive(const Tables& tables, TaskId task, const TaskFacts& facts, bool force) {
  const Shard& shard = tables.members.shard(task.shard());
  if (shard.is_gone(task.offset())) return {ErrorCode::kDataLoss, "its payload is gone"};
  const OptionsRow* options = options_of(tables, facts);
  if (options != nullptr && options->unborn)
    return {ErrorCode::kConflict, "it waits for the ack of its parent, which is still running"};
  const Family* family = tables.families.families.find(task);
  if (is_acked(tables, facts) && family != nullptr && family->failed > 0 &&
      policy_of_parent(tables, task, facts) == FailurePolicy::kFail) {
    return {ErrorCode::kConflict,
            "it is dead because of its children: redrive those first, or copy it"};
  }
  if (!force && is_overtaken(tables, task, facts)) return overtaken_by(newer_task(tables, task));
  return {};
}

ActOutcome apply_act(Work& work, const ActOn& command) {
  ActOutcome outcome;
  outcome.items.reserve(command.tasks.size());
  for (const TaskId task : command.tasks) {
    if (outcome.items.size() >= kEntryTasksMax) {
      outcome.items.push_back({{ErrorCode::kTooLarge, "too many tasks"}});
    } else {
      work.actor = {command.user, task};
      outcome.items.push_back(act_on(work, task, command));
    }
  }
  work.actor = {};
  return outcome;
}

SimpleOutcome apply_end_death_notice(Work& work, const EndDeathNotice& command) {
  if (const auto notice = death_notice_key(work.tables, command.task))
    work.tables.death_notices.erase(*notice);
  return {};
}

}  // namespace baton::center
