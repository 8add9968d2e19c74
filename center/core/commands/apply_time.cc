#include "center/core/commands/apply_time.h"

#include <algorithm>
#include <deque>
#include <iterator>
#include <limits>
#include <optional>
#include <vector>

#include "center/core/commands/agents.h"
#include "center/core/commands/apply_members.h"
#include "center/core/commands/apply_queues.h"
#include "center/core/commands/apply_sessions.h"
#include "center/core/commands/presence.h"
#include "center/core/commands/queue_removal.h"
#include "center/core/commands/void_credit.h"
#include "center/core/decisions/circles.h"
#include "center/core/decisions/family.h"
#include "center/core/decisions/grant_matching.h"
#include "center/core/decisions/series_jobs.h"
#include "center/core/decisions/task_claims.h"
#include "center/core/decisions/task_moves.h"
#include "center/core/tasks/dead_rows.h"
#include "center/core/tasks/finished_rows.h"
#include "center/core/tasks/rates.h"
#include "center/core/tasks/task_logs.h"
#include "center/core/tasks/transition.h"
#include "common/base/check.h"
#include "common/base/task_reasons.h"

namespace baton::center {
namespace {

constexpr std::int64_t kCalendarJumpMs = 60'000;

// Returns the lease time at which the next claim expires.
std::int64_t next_expiry_ms(const Tables& tables) {
  return std::max(tables.lease_ends.next_ms(), tables.counters.grace_until_ms);
}

void end_lease(Work& work, std::optional<std::uint32_t> slot) {
  BATON_CHECK(slot.has_value());
  expire_claim(work, *slot);
}

void end_backoff(Work& work, TaskId task) {
  const std::uint32_t row = facts_of(work.tables, task).row;
  const bool postponed = work.tables.rows[row].last_end == LastEnd::kPostponed;
  requeue(work, row, postponed ? Cause::kDelayOver : Cause::kBackoffOver);
}

void end_delay(Work& work, TaskId task) {
  const TaskFacts facts = facts_of(work.tables, task);
  if (is_lost(work.tables, task, facts)) return quarantine(work, task, Cause::kRemoved, "");
  unblock(work, task, Cause::kDelayOver);
}

// Ends a task that has waited too long. Its new state depends on which deadline has passed.
void end_waiting(Work& work, TaskId task) {
  const Tables& tables = work.tables;
  const TaskFacts facts = facts_of(tables, task);
  if (is_lost(tables, task, facts)) return quarantine(work, task, Cause::kRemoved, "");
  const OptionsRow* options = options_of(tables, facts);
  const std::int64_t now = work.now_ms();
  if (total_is_over(tables, facts))
    return kill(work, task, Cause::kTotalTimeout, kTotalTimeoutReason);
  const bool mortal = options == nullptr ||
                      (options->time_to_live_at_ms != 0 && options->time_to_live_at_ms <= now);
  if (mortal) return cancel(work, task, Cause::kTimeToLive, kTimeToLiveReason);
  kill(work, task, Cause::kWaitTimeout, kWaitTimeoutReason);
}

// Ends the waits that are due, the earliest first. If there are many, the queues share the budget.
template <class Table, class Due>
void end_due(Work& work, const Table& table, std::int64_t now_ms, void end(Work&, Due)) {
  work.reserve_budget();
  const std::uint32_t shared = work.since(Rules::k8) ? work.budget - Work::kReservedBudget : 0;
  while (work.budget > shared && table.next_ms() <= now_ms && work.spend())
    end(work, table.first_due(now_ms));
  work.reserve_budget();
  if (work.budget == 0) return;
  std::vector<QueueId> queues = table.due_queues(now_ms);
  work.share_budget(queues, [&](QueueId queue) {
    for (Due due; (due = table.first_due(now_ms, queue)) && work.spend();) end(work, due);
    return false;
  });
}

// Moves the jobs that belong to the same queue as the first one to the back, in their order. A job
// belongs to the queue of the task that `task_of` returns, if there is one.
template <class Job, class TaskOf>
void take_turns(const Tables& tables, std::deque<Job>& jobs, TaskOf task_of) {
  if (jobs.size() < 2) return;
  const auto queue_of = [&](TaskId task) {
    return task ? facts_of(tables, task).queue : QueueId();
  };
  const QueueId first = queue_of(task_of(jobs.front()));
  const auto is_late = [&](const Job& job) { return queue_of(task_of(job)) == first; };
  std::vector<Job> late;
  std::ranges::copy_if(jobs, std::back_inserter(late), is_late);
  std::ranges::copy(late, std::remove_if(jobs.begin(), jobs.end(), is_late));
}

// Runs all due deadlines and unfinished jobs, within the budget. Each that can lead to a grant has a
// reserve. Old notices come first, or the other jobs could add more of them than are delivered.
void do_due(Work& work) {
  Tables& tables = work.tables;
  if (work.since(Rules::k8)) {
    take_turns(tables, tables.jobs.births, [](const auto& birth) { return birth.parent; });
    take_turns(tables, tables.jobs.tellings, [&](const auto& notice) {
      return FamilyTable::next(tables.families.dependents, notice.task, TaskId(1));
    });
    for (const auto go_on : {continue_notices, continue_births}) {
      work.reserve_budget();
      go_on(work);
    }
    work.reserve_budget();
  }
  end_old_claims(work);
  expire_agents(work);
  if (next_expiry_ms(tables) <= work.now_ms())
    end_due(work, tables.lease_ends, work.now_ms(), end_lease);
  end_due(work, tables.backoff_ends, work.real_ms(), end_backoff);
  end_due(work, tables.not_before, tables.counters.calendar.ms, end_delay);
  end_due(work, tables.delays, work.real_ms(), end_delay);
  end_due(work, tables.waiting_ends, work.now_ms(), end_waiting);
  work.reserve_budget();
  check_rates(work);
  continue_forgetting(work);
  trim_logs(work);
  while (work.budget > 0 && drop_idle_session(work)) work.spend();
  const std::uint32_t shards = tables.members.last_shard().value();
  while (work.budget > 0 && tables.producers.drop_idle(work.now_ms(), work.index(), shards))
    work.spend();
  for (const ShardId shard : tables.bars.expire(work.now_ms())) offer_shard(work, shard);
  work.reserve_budget();
  while (const TaskId task = next_expired(work))
    transition(work, task, TaskState::kCancelled, Cause::kDeadTooLong);
  for (const auto go_on :
       {continue_seals, continue_purges, continue_fair_limits, continue_removals,
        continue_series_jobs, continue_births, continue_notices, continue_matches}) {
    work.reserve_budget();
    go_on(work);
  }
}

void set_calendar(Work& work, const Tick& command) {
  Counters& counters = work.tables.counters;
  if (counters.last_wall.ms != 0) {
    const std::int64_t moved = command.wall.ms - counters.last_wall.ms;
    // A capped tick, or the first tick of a term, may follow a gap of any length. In that case only
    // a backward jump can be detected.
    const bool measured = command.elapsed > Millis(0) && command.elapsed < kTickCap;
    const bool forward = measured && moved - command.elapsed.count() > kCalendarJumpMs;
    work.effects.calendar_jumped |= forward || moved < -kCalendarJumpMs;
  }
  counters.last_wall = command.wall;
  counters.own_wall = WallTime{command.wall.ms + command.own_off.count()};
  counters.wall_at_ms = counters.real_ms;
  const bool sets_back = command.sets_back && work.since(Rules::k7);
  counters.calendar = sets_back ? command.wall : std::max(counters.calendar, command.wall);
}

// Returns how long no center was leading. Uses the monotonic clock unless the machine has rebooted.
// Otherwise compares the machine's wall clock with its own earlier reading, so that a constant
// error cancels out.
std::int64_t away_ms(const Counters& counters, const TermStart& command) {
  if (command.away) return command.away->count();
  if (command.boot && command.boot == counters.boot)
    return command.clock.count() - counters.clock_ms;
  if (counters.own_wall.ms == 0) return 0;
  return command.wall.ms - counters.own_wall.ms - (counters.real_ms - counters.wall_at_ms);
}

}  // namespace

void read_clock(Work& work, Millis clock) {
  Counters& counters = work.tables.counters;
  work.is_timed = true;
  if (counters.clock_ms != 0)
    counters.real_ms += std::max<std::int64_t>(0, clock.count() - counters.clock_ms);
  counters.clock_ms = std::max(counters.clock_ms, clock.count());
}

// The wall clock and the monotonic clock are each rounded to milliseconds, so a tick can be earlier
// than the time that was extrapolated for the entry before it. An attempt would then end before it
// began. A jump is followed, because the time would otherwise stand still for as long.
void date_events(Counters& counters) {
  const WallTime now = std::max(counters.entry_time(), WallTime());
  if (now > counters.event_time || counters.event_time.ms - now.ms > kCalendarJumpMs)
    counters.event_time = now;
}

SimpleOutcome apply_term_start(Work& work, const TermStart& command) {
  Counters& counters = work.tables.counters;
  if (command.term > counters.term) tell_center_came(work);
  if (!counters.cluster) {
    counters.cluster = command.cluster;
    counters.replicas = std::max(counters.replicas, command.replicas);
    counters.began_at_8 = work.since(Rules::k8);
    if (work.since(Rules::k7)) counters.repair_after_ms = kRepairAfterDefault.count();
  }
  counters.term = std::max(counters.term, command.term);
  counters.grace_until_ms = counters.lease_ms + kGraceAfterTermStart.count();
  if (command.clock != Millis(0)) {  // entries of 0.1.0 have no clock reading
    const std::int64_t away = std::max<std::int64_t>(0, away_ms(counters, command));
    counters.real_ms += away;
    counters.away_ms += away;
    counters.boot = command.boot;
    counters.clock_ms = command.clock.count();
  }
  if (work.since(Rules::k6) && command.generation > counters.generation)
    begin_generation(work, command.generation);
  // The last leader may have lost poll steps. The managers state the lines that are still open.
  for (auto at = work.tables.sessions.by_id().begin(); work.since(Rules::k8) && !at.done(); ++at) {
    if (!work.tables.sessions[at->second].bearer) continue;
    end_lines(work.tables, at->second);
    work.tables.sessions.edit(at->second).last_line = LineId();
  }
  return {};
}

SimpleOutcome apply_tick(Work& work, const Tick& command) {
  const std::int64_t elapsed = std::clamp(command.elapsed, Millis(0), kTickCap).count();
  hear_idle_agents(work, command.heard);
  work.tables.counters.lease_ms += elapsed;
  if (!work.is_timed) work.tables.counters.real_ms += elapsed;
  set_calendar(work, command);
  open_queues(work, elapsed);
  work.search_budget = kEntryTasksMax;
  continue_circle_search(work);
  do_due(work);
  return {};
}

SimpleOutcome apply_continue(Work& work) {
  do_due(work);
  return {};
}

bool has_work_left(const Tables& tables) {
  const std::int64_t now = tables.counters.lease_ms;
  const DeadlineHeap& idle = tables.sessions.idle();
  const std::int64_t producers = tables.producers.next_idle_ms();
  const std::optional<std::int64_t> agents = next_agent_deadline(tables);
  return !tables.jobs.empty() || has_old_claims(tables) || next_expiry_ms(tables) <= now ||
         finished_row_is_due(tables) || log_trim_is_due(tables) ||
         tables.dead_ends.next() <= tables.counters.led_ms() ||
         !tables.families.to_reconsider.empty() || !tables.workflows.to_cancel.empty() ||
         std::min(tables.backoff_ends.next_ms(), tables.delays.next_ms()) <=
             tables.counters.real_ms ||
         tables.not_before.next_ms() <= tables.counters.calendar.ms ||
         tables.waiting_ends.next_ms() <= now || rate_check_is_due(tables) ||
         (!idle.empty() && idle.top().deadline <= now) || (producers != 0 && producers <= now) ||
         (agents && *agents <= now);
}

namespace {

constexpr std::int64_t kNever = std::numeric_limits<std::int64_t>::max();

// An outage is measured from the last entry, so idle time before a restart counts as outage.
// Ticking at least this often while real time matters bounds that error.
constexpr std::int64_t kClockGapMaxMs = 600'000;

// Returns the next deadline in lease time.
std::int64_t next_lease_ms(const Tables& tables) {
  std::int64_t next = tables.waiting_ends.next_ms();
  const auto wait_for = [&](std::int64_t at) { next = std::min(next, at); };
  wait_for(next_expiry_ms(tables));
  // Under Rules::k1 real time is lease time, and passes only in ticks.
  if (tables.counters.rules == Rules::k1) wait_for(tables.backoff_ends.next_ms());
  if (!tables.sessions.idle().empty()) wait_for(tables.sessions.idle().top().deadline);
  if (const std::int64_t at = tables.producers.next_idle_ms(); at != 0) wait_for(at);
  if (const auto at = tables.bars.next_ms()) wait_for(*at);
  if (const auto at = next_agent_deadline(tables)) wait_for(*at);
  if (const auto trim = tables.logs.next_trim()) wait_for(trim->first);
  wait_for(tables.kept_ends.next());
  if (!tables.jobs.suspects.empty()) wait_for(tables.counters.lease_ms + kTickWhileClaimed.count());
  if (!tables.lease_ends.empty()) return next;  // ticks are frequent enough for any rate
  const bool rated = std::any_of(tables.rated_queues.begin(), tables.rated_queues.end(),
                                 [&](QueueId id) { return waits_for_rate(tables, id); });
  if (rated) wait_for(tables.counters.lease_ms + kTickWhileClaimed.count());
  return next;
}

// Returns the next deadline in calendar time.
std::int64_t next_calendar_ms(const Tables& tables) {
  std::int64_t next = tables.not_before.next_ms();
  if (!tables.pause_ends.empty()) next = std::min(next, tables.pause_ends.begin()->first);
  return next;
}

// Returns the next deadline in real time, at most kClockGapMaxMs away.
std::int64_t next_real_ms(const Tables& tables) {
  std::int64_t next = std::min(tables.backoff_ends.next_ms(), tables.delays.next_ms());
  if (!tables.pause_real_ends.empty()) next = std::min(next, tables.pause_real_ends.begin()->first);
  if (!tables.dead_ends.empty())
    next = std::min(next, tables.dead_ends.next() + tables.counters.away_ms);
  if (!tables.rates.checks.empty()) {
    constexpr std::int64_t kStepMs = 10;  // Saves ticks, and is less than any rate's slack.
    const std::int64_t at = tables.rates.checks.begin()->first.first + tables.counters.away_ms;
    next = std::min(next, (at + kStepMs - 1) / kStepMs * kStepMs);
  }
  if (next != kNever || tables.keys.size() > 0)
    next = std::min(next, tables.counters.real_ms + kClockGapMaxMs);
  return next;
}

Millis time_until(std::int64_t at, std::int64_t now) {
  return Millis(std::max<std::int64_t>(0, at - now));
}

}  // namespace

TickPlan plan_ticks(const Tables& tables) {
  const Counters& counters = tables.counters;
  const std::int64_t lease = next_lease_ms(tables);
  const std::int64_t calendar = next_calendar_ms(tables);
  TickPlan plan;
  plan.needed = lease != kNever;
  if (plan.needed) {
    plan.max_gap = tables.lease_ends.empty() ? kTickCap : kTickWhileClaimed;
    plan.next_deadline = time_until(lease, counters.lease_ms);
  }
  if (calendar != kNever) plan.calendar_deadline = WallTime{calendar};
  if (counters.rules == Rules::k1) return plan;
  if (const std::int64_t real = next_real_ms(tables); real != kNever)
    plan.clock_deadline = Millis(counters.clock_ms) + time_until(real, counters.real_ms);
  return plan;
}

}  // namespace baton::center
