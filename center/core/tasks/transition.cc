#include "center/core/tasks/transition.h"

#include "center/core/tasks/claimed.h"
#include "center/core/tasks/dead_rows.h"
#include "center/core/tasks/family_notices.h"
#include "center/core/tasks/history.h"
#include "center/core/tasks/offers.h"
#include "center/core/tasks/routing.h"
#include "center/core/tasks/series.h"
#include "center/core/tasks/task_ends.h"
#include "center/core/tasks/task_records.h"
#include "center/core/tasks/waiting.h"
#include "common/base/generations.h"
#include "common/base/schedule_values.h"

namespace baton::center {
namespace {

// ---- counters ----

bool is_unfinished(TaskState state) {
  return state == TaskState::kReady || state == TaskState::kClaimed ||
         state == TaskState::kDelayed || state == TaskState::kBlocked ||
         state == TaskState::kPending || state == TaskState::kHeld;
}

// Adds `change` to the number of tasks in `state`.
[[gnu::always_inline]] inline void count_state(Tables& tables, Queue& queue, Shard& shard,
                                               const TaskFacts& facts, TaskState state,
                                               std::int64_t change) {
  const auto add = [change](std::uint64_t& counter) {
    counter += static_cast<std::uint64_t>(change);
  };
  switch (state) {
    case TaskState::kDelayed:
      add(queue.delayed);
      if (is_suspended(tables, facts)) add(queue.sleeping);
      if (has_lost_attempt(tables, facts)) add(queue.retrying);
      [[fallthrough]];
    case TaskState::kReady:  // queue.ready is the size of the ready sets, which maintain it
      add(shard.waiting);
      return add(tables.counters.waiting);
    case TaskState::kClaimed:
      add(queue.claimed);
      return add(tables.counters.claimed);
    case TaskState::kBlocked:
      if (is_acked(tables, facts)) add(queue.acked);
      if (is_suspended(tables, facts)) add(queue.suspended);
      return add(queue.blocked);
    case TaskState::kPending:
      return add(queue.pending);
    case TaskState::kHeld:
      return add(queue.held);
    case TaskState::kDead:
      return add(queue.dead);
    case TaskState::kQuarantined:
      return add(queue.quarantined);
    case TaskState::kDone:
      return add(queue.done);
    case TaskState::kCancelled:
      return add(queue.cancelled);
    case TaskState::kNone:
    case TaskState::kVoid:
      return;
  }
}

// Updates the totals, which only grow.
void count_outcome(Tables& tables, const Transition& step) {
  OutcomeTotals& totals = tables.counters.outcomes;
  const std::uint32_t count = step.count;
  const TaskState to = step.to;
  if (to == TaskState::kNone || to == TaskState::kVoid) return;
  if (step.from == TaskState::kNone) totals.created += count;
  if (to == TaskState::kDone) totals.done += count;
  if (to == TaskState::kQuarantined) totals.quarantined += count;
  const bool counts = step.cause != Cause::kDiscarded || tables.counters.rules >= Rules::k6;
  if (to == TaskState::kCancelled && counts) totals.cancelled += count;
  if (to == TaskState::kDead) {
    totals.dead += count;
    tables.queues.edit(step.queue).died += count;
  }
}

void update_counters(Work& work, const Transition& step, const TaskFacts& facts) {
  if (!step.queue) return;  // void from the start
  Tables& tables = work.tables;
  Queue& queue = tables.queues.edit(step.queue);
  Shard& shard = tables.members.shard(step.first.shard());
  count_state(tables, queue, shard, facts, step.from, -std::int64_t{step.count});
  count_state(tables, queue, shard, facts, step.to, step.count);
  const auto index = [&](TaskState state, bool enters) {  // For finished tasks, see task_ends.cc.
    if (is_unfinished(state) || state == TaskState::kDead || state == TaskState::kQuarantined)
      tables.task_index.update(list_of(tables, facts, state), queue.id, step.first, step.count,
                               enters);
  };
  index(step.from, false);
  index(step.to, true);
  if (step.from == TaskState::kNone) queue.created += step.count;
  const std::uint64_t bytes = std::uint64_t{step.count} * payload_bytes(tables, step.first);
  if (is_unfinished(step.from) != is_unfinished(step.to))
    queue.bytes = is_unfinished(step.to) ? queue.bytes + bytes : queue.bytes - bytes;
  if (step.from == TaskState::kReady) queue.ready_bytes -= bytes;
  if (step.to == TaskState::kReady) queue.ready_bytes += bytes;
  if (work.since(Rules::k5)) count_outcome(tables, step);
  if (is_unfinished(step.to) || step.to == TaskState::kDead) return;
  work.see_payloads_freed(step.first, step.count, bytes);
  work.see_checkpoint_freed(step.first);
}

// ---- leaving a state ----

// Recurses into transition() only once, because the next holder does not end.
void release_key(Work& work, TaskId task, const TaskFacts& facts) {
  if (facts.order_key == kNoSlot) return;
  if (const TaskId next = pass_key(work, facts.order_key, task))
    unblock(work, next, Cause::kUnblocked);
}

LastEnd last_end_of(const Tables& tables, const TaskRow& row, Cause cause) {
  if (cause == Cause::kMigrated || cause == Cause::kMigrationForced) return LastEnd::kMigrated;
  const bool agent_lost = cause == Cause::kExpired && tables.sessions[row.session].of_agent;
  return agent_lost ? LastEnd::kAgentLost : LastEnd::kOther;
}

void leave_claimed(Work& work, const Transition& step, const TaskFacts& facts, Attempt attempt) {
  Tables& tables = work.tables;
  if (attempt == Attempt::kTakenBack) {
    --tables.rows.edit(facts.row).attempt;
  } else if (work.since(Rules::k5)) {
    TaskRow& row = tables.rows.edit(facts.row);
    work.effects.ran.emplace_back(work.real_ms() - row.claimed_real_ms);
    if (work.since(Rules::k6)) row.set_last_duration(work.effects.ran.back());
    row.last_end = last_end_of(tables, row, step.cause);
    if (row.last_end == LastEnd::kAgentLost && work.since(Rules::k6))
      work.effects.agents_lost.push_back(step.token);
  }
  remove_claim(work, facts.row);
  if (tables.queues[step.queue].purging && is_unfinished(step.to) && work.since(Rules::k6))
    tables.jobs.purges[step.queue].spared.insert(step.first);
  if (!tables.families.families.empty())
    announce_claim_end(work, step.first, step.token,
                       step.cause == Cause::kAck || step.cause == Cause::kSuspended);
  // An acked parent does not hold up its series while it waits for its children. Archives record the
  // next holder's transition before this ack, so the key must be released here.
  if (step.to == TaskState::kBlocked && step.cause == Cause::kAck)
    release_key(work, step.first, facts);
}

void leave_state(Work& work, const Transition& step, const TaskFacts& facts, Attempt attempt) {
  if (facts.waits()) {
    if (step.to == TaskState::kClaimed) take_turn(work.tables, facts);
    stop_waiting(work, step.first, facts);
    const bool still_waits = is_unfinished(step.to) && step.to != TaskState::kClaimed;
    OrderTable& keys = work.tables.order_keys;
    if (!still_waits && facts.order_key != kNoSlot &&
        keys[facts.order_key].replaceable == step.first)
      keys.edit(facts.order_key).replaceable = {};
  } else if (step.from == TaskState::kClaimed) {
    leave_claimed(work, step, facts, attempt);
  } else if (step.from == TaskState::kDead) {
    index_dead(work.tables, step.first, false);
    if (const auto notice = death_notice_key(work.tables, step.first))
      work.tables.death_notices.erase(*notice);
    if (is_unfinished(step.to)) announce_redrive(work, step.first, facts);
  }
}

// ---- entering a state ----

// Drops the row if it records nothing beyond an unclaimed task.
void drop_blank_row(Tables& tables, TaskId task, TaskFacts& facts) {
  const TaskRow& row = tables.rows[facts.row];
  if (row.attempt != 0 || row.failures != 0 || row.expiries != 0) return;
  forget_reason(tables, task);
  reduce_to_value(tables, task, facts.row, TaskValue::ready(facts.queue, facts.priority));
  facts.row = kNoSlot;
}

void enter_waiting(Work& work, const Transition& step, TaskFacts facts, std::int64_t ready_at_ms) {
  facts.state = step.to;
  if (step.to == TaskState::kReady) facts.ready_at_ms = 0;
  if (const Suspension* wait = work.tables.suspensions.find(step.first)) {
    if (step.to == TaskState::kDelayed) facts.ready_at_ms = wait->until_ms;
    if (step.to == TaskState::kReady) work.tables.suspensions.erase(step.first);
  } else if (step.from == TaskState::kClaimed) {
    if (step.to == TaskState::kReady) drop_blank_row(work.tables, step.first, facts);
    if (step.to == TaskState::kDelayed) facts.ready_at_ms = ready_at_ms;
  }
  start_waiting(work, step.first, facts);
}

// A dead run of a schedule never holds up the later ones.
bool keeps_key_when_dead(const Work& work, const TaskFacts& facts) {
  if (facts.order_key == kNoSlot) return false;
  const bool of_schedule =
      work.since(Rules::k7) &&
      work.tables.order_keys[facts.order_key].name.starts_with(kScheduleOrderKeys);
  return !of_schedule && work.tables.queues[facts.queue].settings.on_dead == OnDead::kHoldKey;
}

// A worker knows that a task is dead only if its own nack has ended it.
bool is_nack(const Transition& death) {
  return death.from == TaskState::kClaimed &&
         (death.cause == Cause::kKilled || death.cause == Cause::kAttemptsSpent);
}

void enter_ended(Work& work, const Transition& step, const TaskFacts& facts,
                 const ResultPlace& result) {
  const TaskId task = step.first;
  // A quarantined task has already released its key and announced its end.
  if (step.from == TaskState::kQuarantined) return forget_task(work, task, facts.row, step.to);
  if (!work.tables.titles.empty() && work.since(Rules::k8) && step.from != TaskState::kDead)
    if (auto* item = work.tables.catalog.edit(item_of_run(title_of(work.tables, task).name)))
      add_run_end(item->run_ends, {task, step.queue, step.to, work.tables.counters.entry_time()});
  if (step.to != TaskState::kDead || !keeps_key_when_dead(work, facts))
    release_key(work, task, facts);
  work.tables.families.reconsider(task);
  announce_end(work, task, facts, step.to);
  if (step.to == TaskState::kDead) {
    end_as_dead(work, task, facts);
    if (work.since(Rules::k8) && !is_nack(step)) {
      const auto notice = death_notice_key(work.tables, task);
      BATON_CHECK(notice.has_value());
      work.tables.death_notices.insert(*notice, {});
    }
    return;
  }
  if (step.to == TaskState::kQuarantined) return end_as_quarantined(work, task, facts);
  if (step.to == TaskState::kVoid) return end_as_void(work, task, facts);
  end_for_good(work, task, facts, step.to, step.cause, result);
}

// A run starts as ready, void or quarantined.
void enter_as_run(Work& work, const Transition& step, const TaskFacts& facts) {
  if (step.to != TaskState::kReady) {
    // Such tasks ended in the time that a restore lost. They read as done to a later dependent too.
    const bool collected = step.to == TaskState::kVoid && step.cause == Cause::kCreated &&
                           predates(step.first.shard(), work.tables.counters.generation);
    return announce_void(work, step.first, step.count, collected ? Ending::kDone : Ending::kFailed);
  }
  Queue& queue = work.tables.queues.edit(facts.queue);
  queue.add_ready(step.first, step.count, facts.priority, route_of(work.tables, step.first));
  offer(work, facts.queue, step.first, step.count);
}

void enter_state(Work& work, const Transition& step, const TaskFacts& facts,
                 const TransitionDetails& details) {
  if (details.created != nullptr && details.created->is_run) {
    enter_as_run(work, step, facts);
  } else if (step.to == TaskState::kClaimed) {
    add_claim(work, step.first, facts, step.token, details.line);
  } else if (step.to == TaskState::kHeld) {
    work.tables.rows.edit(facts.row).state = TaskState::kHeld;
  } else if (is_unfinished(step.to)) {
    enter_waiting(work, step, facts, details.ready_at_ms);
  } else {
    enter_ended(work, step, facts, details.result);
  }
}

// Sets the token and session of a step from or to claimed. A new claim takes the next token.
void identify_claim(Tables& tables, const TaskFacts& facts, std::uint32_t line, Transition& step) {
  if (step.from == TaskState::kClaimed) {
    const TaskRow& row = tables.rows[facts.row];
    step.token = row.token;
    step.session = tables.sessions[row.session].id;
  } else if (step.to == TaskState::kClaimed) {
    ++tables.counters.grants;
    step.token = tables.counters.newest_token();
    step.session = tables.sessions[tables.lines[line].session].id;
    step.from_checkpoint =
        tables.counters.rules >= Rules::k5 && (tables.checkpoints.find(step.first) != nullptr ||
                                               !tables.workflows[step.first].pieces.empty());
  }
}

}  // namespace

void transition(Work& work, TaskId task, TaskState to, Cause cause,
                const TransitionDetails& details) {
  const NewTasks* created = details.created;
  const TaskFacts facts = created == nullptr ? facts_of(work.tables, task) : created->facts;
  const std::uint32_t count = created == nullptr ? 1 : created->count;
  Transition step{task, count, facts.state, to, cause, details.token, {}, facts.queue};
  identify_claim(work.tables, facts, details.line, step);
  if (step.from == to) return record_transition(work, step);

  leave_state(work, step, facts, details.attempt);
  update_counters(work, step, facts);
  record_transition(work, step);
  enter_state(work, step, facts, details);
}

void unblock(Work& work, TaskId task, Cause cause) {
  const Tables& tables = work.tables;
  const TaskFacts facts = facts_of(tables, task);
  if (is_acked(tables, facts) || is_lost(tables, task, facts)) return;
  const TaskState next = waiting_state(tables, task, facts);
  if (next != facts.state) transition(work, task, next, cause);
}

}  // namespace baton::center
