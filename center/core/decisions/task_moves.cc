#include "center/core/decisions/task_moves.h"

#include <optional>

#include "center/core/tasks/task_records.h"

namespace baton::center {
namespace {

// Returns why the task's payload is gone, if it is.
std::optional<Cause> gone_cause(const Tables& tables, const TaskRow& row) {
  const Shard& shard = tables.members.shard(row.task.shard());
  if (shard.removed) return Cause::kRemoved;
  if (shard.is_missing(row.task.offset())) return Cause::kSealed;
  if (row.damaged) return Cause::kDamaged;
  return std::nullopt;
}

std::string_view gone_reason(Cause cause) {
  if (cause == Cause::kRemoved) return "its manager was removed";
  if (cause == Cause::kSealed) return "its shard was sealed and lacks the payload";
  return "the payload is damaged or missing";
}

bool has_outlived(const Tables& tables, const TaskFacts& facts) {
  const OptionsRow* options = options_of(tables, facts);
  return options != nullptr && options->time_to_live_at_ms != 0 &&
         options->time_to_live_at_ms <= tables.counters.lease_ms;
}

}  // namespace

bool total_is_over(const Tables& tables, const TaskFacts& facts) {
  const OptionsRow* options = options_of(tables, facts);
  return options != nullptr && options->total_at_ms != 0 &&
         options->total_at_ms <= tables.counters.lease_ms;
}

bool is_gone(const Tables& tables, const TaskRow& row) {
  return gone_cause(tables, row).has_value();
}

void requeue(Work& work, std::uint32_t slot, Cause cause, Attempt attempt) {
  const TaskRow& row = work.tables.rows[slot];
  const TaskId task = row.task;
  const TaskFacts facts = facts_of(work.tables, task);
  const TransitionDetails details{.token = row.token, .attempt = attempt};
  if (const std::optional<Cause> gone = gone_cause(work.tables, row)) {
    set_reason(work, task, gone_reason(*gone));
    transition(work, task, TaskState::kQuarantined, *gone, details);
  } else if (total_is_over(work.tables, facts)) {
    set_reason(work, task, kTotalTimeoutReason);
    transition(work, task, TaskState::kDead, Cause::kTotalTimeout, details);
  } else if (has_outlived(work.tables, facts)) {
    set_reason(work, task, kTimeToLiveReason);
    transition(work, task, TaskState::kCancelled, Cause::kTimeToLive, details);
  } else {
    transition(work, task, TaskState::kReady, cause, details);
  }
}

void remove_dependency(Work& work, TaskId task, TaskId other) {
  Tables& tables = work.tables;
  const TaskFacts facts = facts_of(tables, task);
  OptionsRow& options = tables.task_options.edit(facts.options);
  if (tables.families.dependents.find({other, task})->failed) --options.after_failed;
  tables.families.undepend(task, other);
  --options.after_open;
  // A pending child also has to wait for its parent's ack.
  if (options.after_open == 0 && facts.state != TaskState::kPending)
    unblock(work, task, Cause::kUnblocked);
}

void quarantine(Work& work, TaskId task, Cause cause, std::string_view reason) {
  const TaskFacts facts = facts_of(work.tables, task);
  if (facts.state == TaskState::kClaimed) work.tables.rows.edit(facts.row).damaged = true;
  const bool may = facts.waits() || facts.state == TaskState::kHeld;
  if (!may || is_acked(work.tables, facts)) return;
  set_reason(work, task, reason);
  transition(work, task, TaskState::kQuarantined, cause);
}

Offset quarantine_missing(Work& work, Shard& shard, Offset from) {
  const Cause cause = shard.removed ? Cause::kRemoved : Cause::kSealed;
  Offset at = shard.tasks.next_live(from);
  while (shard.is_gone(at)) {
    if (at >= shard.created_hi() || !work.spend()) return at;
    // Store no reason: there may be millions of tasks, and reason_of() derives it from the shard.
    quarantine(work, TaskId(shard.id, at), cause, "");
    at = shard.tasks.next_live(at.next());
  }
  return shard.missing_from;  // the store has the tasks in between
}

void cancel(Work& work, TaskId task, Cause cause, std::string_view reason) {
  replace_reason(work, task, reason);
  transition(work, task, TaskState::kCancelled, cause);
}

void kill(Work& work, TaskId task, Cause cause, std::string_view reason) {
  set_reason(work, task, reason);
  transition(work, task, TaskState::kDead, cause);
}

void finish(Work& work, std::uint32_t slot, Cause cause) {
  const TaskRow& row = work.tables.rows[slot];
  transition(work, row.task, TaskState::kDone, cause, {.result = row.result()});
}

}  // namespace baton::center
