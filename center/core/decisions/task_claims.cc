#include "center/core/decisions/task_claims.h"

#include <algorithm>
#include <string>

#include "center/core/decisions/family.h"
#include "center/core/decisions/task_moves.h"
#include "center/core/tasks/leases.h"
#include "center/core/tasks/task_facts.h"
#include "center/core/tasks/task_records.h"
#include "center/core/tasks/transition.h"
#include "common/base/text/duration_text.h"

namespace baton::center {
namespace {

constexpr Millis kCheckpointRetryAfter{5000};

void tell_lost(Work& work, std::uint32_t slot, LostCause cause) {
  const TaskRow& row = work.tables.rows[slot];
  const Session& session = work.tables.sessions[row.session];
  work.effects.lost.push_back(
      {session.id, session.incarnation, session.conn_epoch, row.task, row.token, cause});
}

// Compares `count` failures or expiries with the task's own limits, or else with its queue's.
bool is_spent(const Tables& tables, const TaskRow& row, std::uint32_t count,
              std::uint32_t TaskLimits::* limit, std::uint32_t of_queue) {
  const TaskLimits& limits = limits_of(tables, row);
  const std::uint32_t own = limits.*limit;
  const std::uint32_t total = limits.max_total_attempts;
  if (own == 0 && total == 0) return count >= of_queue;
  return (own != 0 && count >= own) || (total != 0 && row.failures + row.expiries >= total);
}

// Counts an attempt that may or may not have done its work.
void count_cut_off(Work& work, TaskRow& row) {
  ++row.expiries;
  if (work.since(Rules::k5)) ++work.tables.counters.outcomes.uncertain;
}

// The same for an attempt that was ended on purpose, which uses up none of the task's expiries.
const TaskRow& count_taken_away(Work& work, std::uint32_t slot) {
  ++work.tables.counters.outcomes.uncertain;
  TaskRow& row = work.tables.rows.edit(slot);
  if (work.since(Rules::k6) && row.taken_away < TaskRow::kTakenAwayMax) ++row.taken_away;
  return row;
}

// A task without a payload cannot run again, so there is nothing for a person to decide.
bool would_be_held(const Tables& tables, const TaskRow& row) {
  return tables.queues[row.queue].settings.on_uncertain == OnUncertain::kHold &&
         !is_gone(tables, row);
}

// Holds a task whose attempt was cut off, if its queue wants that. Returns true if it did.
bool hold_if_wanted(Work& work, const TaskRow& row, Cause cause, std::string_view reason = {}) {
  if (!would_be_held(work.tables, row)) return false;
  set_reason(work, row.task,
             reason.empty() ? "an attempt was cut off: nobody knows what it did" : reason);
  transition(work, row.task, TaskState::kHeld, cause);
  return true;
}

// Counts an expiry and decides the task's next state. `limit` is the time limit that ended the attempt,
// or 0.
void end_as_expiry(Work& work, std::uint32_t slot, bool total_over, Cause cause, Millis limit) {
  Tables& tables = work.tables;
  TaskRow& row = tables.rows.edit(slot);
  count_cut_off(work, row);
  if (total_over) {
    work.see_failure(/*timed_out=*/true, kTotalTimeoutReason);
    return kill(work, row.task, Cause::kTotalTimeout, kTotalTimeoutReason);
  }
  const std::string reason = limit > Millis(0) ? timeout_reason(limit) : "";
  work.see_failure(/*timed_out=*/true, reason.empty() ? "its lease ran out" : reason);
  if (!reason.empty()) work.effects.timeouts.push_back({row.token, limit});
  if (hold_if_wanted(work, row, Cause::kUncertain, reason)) return;
  if (is_spent(tables, row, row.expiries, &TaskLimits::max_expiries,
               tables.queues[row.queue].settings.max_expiries)) {
    return kill(work, row.task, Cause::kExpiriesSpent,
                reason.empty() ? "too many attempts were cut off" : reason);
  }
  set_reason(work, row.task, reason);
  requeue(work, slot, cause);
}

}  // namespace

void start_claim(Work& work, std::uint32_t slot) {
  if (!work.since(Rules::k5) || work.tables.rows[slot].started) return;
  TaskRow& row = work.tables.rows.edit(slot);
  row.started = true;
  transition(work, row.task, TaskState::kClaimed, Cause::kStarted);
}

void complete(Work& work, std::uint32_t slot, const Operation& ack) {
  Tables& tables = work.tables;
  TaskRow& row = tables.rows.edit(slot);
  const TaskId task = row.task;
  row.result_cut = ack.result_cut;
  row.writer_killed = ack.writer_killed;
  ++tables.counters.completions;
  tables.completions.add(task, row.token);
  Family* family = tables.families.families.edit(task);
  if (family == nullptr)
    return transition(work, task, TaskState::kDone, Cause::kAck, {.result = ack.result});

  if (ack.on_failed_child != FailurePolicy::kDefault) family->policy = ack.on_failed_child;
  row.acked = true;
  row.set_result(ack.result);
  // The task was claimed in time, so its time to live does not limit the wait for its children.
  if (row.options != kNoSlot) tables.task_options.edit(row.options).time_to_live_at_ms = 0;
  transition(work, task, TaskState::kBlocked, Cause::kAck);
  judge_parent(work, task);
}

bool failures_are_spent(const Tables& tables, const TaskRow& row) {
  return is_spent(tables, row, row.failures, &TaskLimits::max_attempts,
                  tables.queues[row.queue].settings.max_attempts);
}

void delay_claim(Work& work, std::uint32_t slot, std::int64_t ready_at_ms) {
  const TaskRow& row = work.tables.rows[slot];
  if (is_gone(work.tables, row)) return requeue(work, slot, Cause::kNack);
  transition(work, row.task, TaskState::kDelayed, Cause::kNack, {.ready_at_ms = ready_at_ms});
}

void postpone_claim(Work& work, std::uint32_t slot, Millis delay) {
  TaskRow& row = work.tables.rows.edit(slot);
  if (is_gone(work.tables, row)) return requeue(work, slot, Cause::kPostponed, Attempt::kTakenBack);
  row.last_end = LastEnd::kPostponed;
  TransitionDetails details{.attempt = Attempt::kTakenBack};
  details.ready_at_ms = work.real_ms() + delay.count();
  transition(work, row.task, TaskState::kDelayed, Cause::kPostponed, details);
}

void expire_claim(Work& work, std::uint32_t slot) {
  const Tables& tables = work.tables;
  const TaskRow& row = tables.rows[slot];
  const bool total_over = total_is_over(tables, facts_of(tables, row.task));
  tell_lost(work, slot, total_over ? LostCause::kTimeout : LostCause::kLease);
  const bool timed_out = row.deadline_ms >= attempt_end_ms(tables, row) + kTickCap.count();
  end_as_expiry(work, slot, total_over, timed_out ? Cause::kAttemptTimeout : Cause::kExpired,
                timed_out ? time_limit_of(tables, row) : Millis(0));
}

void time_out_claim(Work& work, std::uint32_t slot, Millis limit) {
  const TaskRow& row = work.tables.rows[slot];
  const OptionsRow* options = options_of(work.tables, facts_of(work.tables, row.task));
  const std::int64_t total_at = options == nullptr ? 0 : options->total_at_ms;
  // Lease time is up to a tick behind the holder's clock, and no further attempt should get that rest.
  const std::int64_t reached = std::clamp(row.claimed_at_ms + limit.count(), work.now_ms(),
                                          work.now_ms() + kTickCap.count());
  end_as_expiry(work, slot, total_at != 0 && total_at <= reached, Cause::kAttemptTimeout, limit);
}

bool hold_cut_off_claim(Work& work, std::uint32_t slot, std::string_view reason) {
  if (!work.since(Rules::k6) || !would_be_held(work.tables, work.tables.rows[slot])) return false;
  return hold_if_wanted(work, count_taken_away(work, slot), Cause::kUncertain, reason);
}

void requeue_migrating(Work& work, std::uint32_t slot, Cause cause) {
  // The task was claimed in time and may finish, so its time to live must not cancel it on the way.
  const std::uint32_t options = work.tables.rows[slot].options;
  if (options != kNoSlot) work.tables.task_options.edit(options).time_to_live_at_ms = 0;
  requeue(work, slot, cause);
}

void take_claim_away(Work& work, std::uint32_t slot) {
  tell_lost(work, slot, LostCause::kMigrated);
  if (!hold_if_wanted(work, count_taken_away(work, slot), Cause::kMigrationForced))
    requeue_migrating(work, slot, Cause::kMigrationForced);
}

void end_restored_claim(Work& work, std::uint32_t slot) {
  if (!hold_if_wanted(work, count_taken_away(work, slot), Cause::kRestored))
    requeue(work, slot, Cause::kRestored);
}

void take_back_unreachable(Work& work, std::uint32_t slot, std::uint32_t manager) {
  Tables& tables = work.tables;
  const TaskId task = tables.rows[slot].task;
  const Shard* absent = work.since(Rules::k5) ? absent_checkpoint_shard(tables, task) : nullptr;
  if (absent == nullptr) {
    tables.bars.unreachable(manager, task.shard(), work.now_ms());
  } else if (absent->removed) {
    if (has_steps(tables, task)) return lose_steps(work, task);
    tables.checkpoints.erase(task);  // it never comes back, so the work starts over
  } else if (!is_gone(tables, tables.rows[slot])) {
    // Only this task has to wait. A bar would hold up all others of its shard.
    TransitionDetails details{.attempt = Attempt::kTakenBack};
    details.ready_at_ms = work.real_ms() + kCheckpointRetryAfter.count();
    return transition(work, task, TaskState::kDelayed, Cause::kUnreachable, details);
  }
  requeue(work, slot, Cause::kUnreachable, Attempt::kTakenBack);
}

void lose_steps(Work& work, TaskId task) {
  work.tables.checkpoints.erase(task);
  set_reason(work, task,
             "its checkpoint is lost, and with it the saved steps: a redrive starts it over");
  transition(work, task, TaskState::kDead, Cause::kStepsLost, {.attempt = Attempt::kTakenBack});
}

void cancel_claim(Work& work, std::uint32_t slot, std::string_view reason) {
  tell_lost(work, slot, LostCause::kCancelled);
  TaskRow& row = work.tables.rows.edit(slot);
  count_cut_off(work, row);
  cancel(work, row.task, Cause::kCancelled, reason);
}

}  // namespace baton::center
