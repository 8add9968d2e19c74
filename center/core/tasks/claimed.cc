#include "center/core/tasks/claimed.h"

#include "center/core/tasks/leases.h"
#include "center/core/tasks/migration_records.h"
#include "center/core/tasks/offers.h"
#include "center/core/tasks/rates.h"
#include "center/core/tasks/routing.h"
#include "center/core/tasks/task_records.h"
#include "center/core/tasks/task_view.h"
#include "common/base/check.h"

namespace baton::center {
namespace {

// Ageing: counts the grant against every lower priority that has a task for the session.
void pass_levels(const Tables& tables, Queue& queue, const Session& session,
                 std::uint32_t priority) {
  if (queue.levels.size() < 2 || queue.settings.ageing == 0) return;
  const Reach reach = reach_of(tables, queue, session);
  for (Level& level : queue.levels) {
    if (level.priority == priority) level.passed = 0;
    if (level.priority < priority && reach.has_task_in(level)) ++level.passed;
  }
}

void begin_in_queue(Work& work, TaskId task, const TaskFacts& facts, const Session& session) {
  Tables& tables = work.tables;
  Queue& queue = tables.queues.edit(facts.queue);
  if (queue.settings.max_rate > 0 && work.since(Rules::k7)) {
    meter_claim(work, {facts.queue, {}}, task);
  } else if (queue.settings.max_rate > 0) {
    queue.rate_credit -= Queue::kClaimCredit;
  }
  pass_levels(tables, queue, session, facts.priority);
  if (facts.fair_key == kNoSlot) return;
  FairKey& key = tables.fair_keys.edit(facts.fair_key);
  ++key.claimed;
  queue.update_turns(facts.fair_key, key);
  if (queue.settings.max_rate_per_fair_key > 0) meter_claim(work, {facts.queue, key.name}, task);
}

void end_in_queue(Work& work, const TaskRow& row) {
  Tables& tables = work.tables;
  Queue& queue = tables.queues.edit(row.queue);
  if (row.fair_key != kNoSlot) {
    FairKey& key = tables.fair_keys.edit(row.fair_key);
    --key.claimed;
    queue.update_turns(row.fair_key, key);
  }
  const bool limited = queue.settings.max_in_flight > 0 || queue.settings.max_per_fair_key > 0;
  if (limited && queue.ready > 0) reopen_queue(work, row.queue);
}

}  // namespace

void take_turn(Tables& tables, const TaskFacts& facts) {
  Queue& queue = tables.queues.edit(facts.queue);
  Level& level = queue.level(facts.priority);
  // With its last task a lane loses its debt, since no task that was overtaken is left.
  if (tables.counters.rules >= Rules::k5 && facts.fair_key == kNoSlot && level.plain.ready == 1)
    level.plain.overtaken = {};
  if (level.fair.empty()) return;
  // A key can wait for an agent for days, and must not have the queue to itself afterwards.
  const bool catches_up = tables.counters.rules < Rules::k5;
  queue.had_turn(level, facts.fair_key,
                 facts.fair_key == kNoSlot ? 1 : tables.fair_keys[facts.fair_key].weight,
                 catches_up);
}

void add_claim(Work& work, TaskId task, const TaskFacts& facts, Token token,
               std::uint32_t line_slot) {
  Tables& tables = work.tables;
  BATON_CHECK(facts.state == TaskState::kReady);
  const std::uint32_t slot = make_row(work, task, facts);
  begin_in_queue(work, task, facts, tables.sessions[tables.lines[line_slot].session]);

  TaskRow& row = tables.rows.edit(slot);
  const Line& line = tables.lines[line_slot];
  Session& session = tables.sessions.edit(line.session);
  row.state = TaskState::kClaimed;
  row.token = token;
  row.session = line.session;
  row.line = line.id;
  row.number = GrantNumber(++session.grants);
  ++row.attempt;
  row.claimed_at_ms = work.now_ms();
  const Millis usual = session.of_agent ? kAgentLease : tables.queues[facts.queue].settings.lease;
  const Millis lease = lease_of(tables, row, line.lease_ms == 0 ? usual : Millis(line.lease_ms));
  row.lease_ms = static_cast<std::uint32_t>(lease.count());
  row.deadline_ms = 0;
  session.claims.add(row.token, slot);
  session.served_count = session.served_line == line.id ? session.served_count + 1 : 1;
  session.served_line = line.id;
  if (session.bearer && work.since(Rules::k7)) session.served_queue = line.queue;
  extend_claim(work, slot, lease);
  if (work.since(Rules::k5)) {
    row.started = false;
    row.claimed_real_ms = work.real_ms();
    // A task that had a row was claimed before or was dead, so its age is not its wait.
    if (facts.row == kNoSlot) work.effects.waited.push_back(age_of(tables, task));
  }
  add_grant(tables, session, row, work.effects.grants);
}

void remove_claim(Work& work, std::uint32_t slot) {
  Tables& tables = work.tables;
  TaskRow& row = tables.rows.edit(slot);
  Session& session = tables.sessions.edit(row.session);
  const bool was_full = session.claims.size() >= session.window;
  session.claims.remove(row.token);
  // The session can use the credit that its full window held back.
  if (was_full && session.grants < session.credit) work.eager_sessions.push_back(row.session);
  row.session = kNoSlot;
  row.number = GrantNumber();
  tables.lease_ends.erase(row.queue, slot);
  if (!tables.migrations.empty()) close_migration(work, row.task);
  if (!tables.save_numbers.empty()) tables.save_numbers.erase(row.task);
  end_in_queue(work, row);
}

}  // namespace baton::center
