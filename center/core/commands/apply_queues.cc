#include "center/core/commands/apply_queues.h"

#include <algorithm>
#include <utility>

#include "center/core/commands/queue_creation.h"
#include "center/core/decisions/series_jobs.h"
#include "center/core/decisions/task_moves.h"
#include "center/core/tasks/dead_rows.h"
#include "center/core/tasks/finished_rows.h"
#include "center/core/tasks/offers.h"
#include "center/core/tasks/rates.h"

namespace baton::center {
namespace {

// Returns the largest burst: a tenth of a second's credit, but at least one claim. Ticks come at
// least that often while claims exist, so the queue can reach its full rate.
std::int64_t rate_credit_max(const QueueSettings& settings) {
  return std::max<std::int64_t>(Queue::kClaimCredit,
                                std::int64_t{settings.max_rate} * Queue::kClaimCredit / 10);
}

void keep_indexes(Work& work, Queue& queue, const QueueSettings& before) {
  Tables& tables = work.tables;
  const QueueSettings& now = queue.settings;
  if (now.max_rate == 0) tables.rated_queues.erase(queue.id);
  if (now.max_rate != 0) {
    tables.rated_queues.insert(queue.id);
    if (before.max_rate == 0) queue.rate_credit = rate_credit_max(now);
    queue.rate_credit = std::min(queue.rate_credit, rate_credit_max(now));
  }
  update_rate(work, {queue.id, {}});
  if (work.since(Rules::k7)) work.effects.rated.push_back({queue.id});
  if (now.max_tasks == 0 && now.max_bytes == 0) tables.lent.forget_queue(queue.id);
  if (now.keep_age != before.keep_age) update_kept(tables, queue.id);
  update_dead_end(tables, queue.id);
  if (now.on_dead != before.on_dead && now.on_dead != OnDead::kHoldKey)
    release_dead(work, queue.id);
  if (now.max_per_fair_key == before.max_per_fair_key &&
      now.max_rate_per_fair_key == before.max_rate_per_fair_key &&
      now.max_rate_per_fair_key_period == before.max_rate_per_fair_key_period)
    return;
  queue.changing_turns = true;
  tables.jobs.fair_limits[queue.id].clear();
}

// Updates the queue's fairness keys, starting at `name`. Returns false if the budget ran out.
bool update_turns_from(Work& work, QueueId id, std::string& name) {
  Tables& tables = work.tables;
  Queue& queue = tables.queues.edit(id);
  while (true) {
    const std::uint32_t slot = tables.fair_keys.first_from(id, name);
    const auto meter = tables.rates.meters.lower_bound({id, name});  // Its key may have no task.
    RateTable::Key key(id.next(), "");
    if (slot != kNoSlot) key = {id, tables.fair_keys[slot].name};
    if (!meter.done() && meter->first < key) key = meter->first;
    if (key.first != id) return true;
    if (!work.spend()) return false;
    update_rate(work, key);
    if (slot != kNoSlot && tables.fair_keys[slot].name == key.second)
      queue.update_turns(slot, tables.fair_keys[slot]);
    name = key.second + '\0';
  }
}

bool is_waiting_here(const Tables& tables, TaskId task, QueueId queue) {
  const TaskFacts facts = facts_of(tables, task);
  return facts.queue == queue && !is_acked(tables, facts) &&
         (facts.state == TaskState::kReady || facts.state == TaskState::kDelayed ||
          facts.state == TaskState::kBlocked);
}

// Purges the tasks of one shard below `end`. Returns false if the budget ran out.
bool purge_shard(Work& work, QueueId queue, JobTable::Purge& purge, const Shard& shard,
                 Offset end) {
  if (shard.removed) return true;
  Offset at = shard.tasks.next_live(purge.next.offset());
  while (at < end) {
    purge.next = TaskId(shard.id, at);
    if (!work.spend()) return false;
    if (purge.spared.contains(purge.next)) {
      at = shard.tasks.next_live(at.next());
    } else if (is_waiting_here(work.tables, purge.next, queue)) {
      work.actor = {purge.user, purge.next};
      cancel(work, purge.next, Cause::kPurged, "");
      work.actor = {};
      at = shard.tasks.next_live(at.next());
    } else {
      // Skip a uniform page in one step.
      at = shard.tasks.next_live(shard.tasks.same_until(at));
    }
  }
  return true;
}

// Continues a purge. Returns false if the budget ran out.
bool go_on(Work& work, QueueId queue, JobTable::Purge& purge) {
  while (!purge.ends.empty()) {
    const auto [id, end] = *purge.ends.begin();
    if (purge.next.shard() != id) purge.next = TaskId(id, Offset(1));
    if (!purge_shard(work, queue, purge, work.tables.members.shard(id), end)) return false;
    purge.ends.erase(purge.ends.begin());
  }
  return true;
}

// Updates the end of a timed pause after the settings have changed.
void set_pause_end(Work& work, Queue& queue, const QueueChange& change) {
  if (change.paused_until || !queue.settings.paused) queue.pause_real_end_ms = 0;
  if (!change.paused_for || !queue.settings.paused) return;
  queue.settings.paused_until = WallTime();
  queue.pause_real_end_ms = work.real_ms() + change.paused_for->count();
}

}  // namespace

void enter_pause_end(Tables& tables, const Queue& queue) {
  if (queue.pause_real_end_ms != 0) {
    tables.pause_real_ends.insert({queue.pause_real_end_ms, queue.id});
  } else if (queue.settings.paused && queue.settings.paused_until.ms != 0) {
    tables.pause_ends.insert({queue.settings.paused_until.ms, queue.id});
  }
}

void leave_pause_end(Tables& tables, const Queue& queue) {
  if (queue.pause_real_end_ms != 0) {
    tables.pause_real_ends.erase({queue.pause_real_end_ms, queue.id});
  } else if (queue.settings.paused && queue.settings.paused_until.ms != 0) {
    tables.pause_ends.erase({queue.settings.paused_until.ms, queue.id});
  }
}

WallTime paused_until(const Tables& tables, const Queue& queue) {
  if (queue.pause_real_end_ms == 0) return queue.settings.paused_until;
  return tables.counters.calendar_at(queue.pause_real_end_ms);
}

QueueRule rule_of(const Queue& queue) {
  return {queue.name, queue.settings.ordered, queue.settings.max_tasks > 0,
          queue.settings.max_bytes};
}

SimpleOutcome apply_set_queue(Work& work, const SetQueue& command) {
  Tables& tables = work.tables;
  if (Status valid = check_queue_name(work, command.queue); !valid.ok()) return {valid};
  const QueueId known = tables.queues.find(command.queue);
  if (Status valid = validate_pause(command.change); !valid.ok()) return {valid};
  QueueSettings wanted = changed(
      known ? tables.queues[known].settings : first_settings(work, command.queue), command.change);
  if (!work.since(Rules::k8) && wanted.keep_count > kFinishedMaxDefault)
    return {{ErrorCode::kInvalidArgument, "keep_count is outside 0 to 1,000,000"}};
  if (Status valid = validate_queue_settings(wanted); !valid.ok()) return {valid};
  // Resuming clears the end time of the pause.
  if (!wanted.paused) wanted.paused_until = WallTime();
  const QueueId id = find_or_make_queue(work, command.queue);
  if (!id) return {{ErrorCode::kRetryLater, "too many queues"}};
  Queue& queue = tables.queues.edit(id);
  const QueueRule rule = rule_of(queue);
  leave_pause_end(tables, queue);
  const QueueSettings before = std::exchange(queue.settings, wanted);
  set_pause_end(work, queue, command.change);
  enter_pause_end(tables, queue);
  queue.is_set = true;
  keep_indexes(work, queue, before);
  if (rule_of(queue) != rule) work.effects.rules.push_back(rule_of(queue));
  forget_surplus(work, id);
  continue_series_jobs(work);
  continue_fair_limits(work);
  if (queue.ready > 0) reopen_queue(work, id);
  return {};
}

PurgeOutcome apply_purge(Work& work, const Purge& command) {
  Tables& tables = work.tables;
  const QueueId id = tables.queues.find(command.queue);
  if (!id) return {{ErrorCode::kNotFound, "no queue '" + command.queue + "'"}, 0};
  Queue& queue = tables.queues.edit(id);
  const std::uint64_t tasks = queue.ready + queue.delayed + queue.blocked - queue.acked;
  if (tasks + queue.pending == 0 && work.since(Rules::k6)) return {};  // spares the walk
  // A purge that is already running restarts, and also covers the tasks created since it began.
  JobTable::Purge& purge = tables.jobs.purges[id] = {};
  for (const Shard& shard : tables.members.shards()) {
    if (!shard.removed && shard.created_hi() > Offset(1)) purge.ends[shard.id] = shard.created_hi();
  }
  purge.user = command.user;
  queue.purging = true;
  continue_purges(work);
  return {{}, tasks};
}

void continue_purges(Work& work) {
  Tables& tables = work.tables;
  work.share_budget(tables.jobs.purges, [&](auto& job) {
    auto& [id, purge] = job;
    if (!go_on(work, id, purge)) return false;
    tables.queues.edit(id).purging = false;
    if (tables.queues[id].ready > 0) reopen_queue(work, id);
    return true;
  });
}

void continue_fair_limits(Work& work) {
  Tables& tables = work.tables;
  work.share_budget(tables.jobs.fair_limits, [&](auto& job) {
    auto& [id, next] = job;
    if (!update_turns_from(work, id, next)) return false;
    tables.queues.edit(id).changing_turns = false;
    if (tables.queues[id].ready > 0) reopen_queue(work, id);
    return true;
  });
}

BorrowOutcome apply_borrow(Work& work, Sender sender, const Borrow& command) {
  Tables& tables = work.tables;
  const QueueId id = find_or_make_queue(work, command.queue);
  if (!id) return {{ErrorCode::kRetryLater, "too many queues"}, 0, 0, {}};
  const Queue& queue = tables.queues[id];
  const QueueSettings& settings = queue.settings;
  const LentTable::Lent all = tables.lent.total(id);
  const LentTable::Lent own = tables.lent.find(id, sender.manager);
  // Capacity that a manager already has cannot be revoked. It gets more only if the limit leaves
  // room.
  const auto lend = [](std::uint64_t limit, std::uint64_t taken, std::uint64_t others,
                       std::uint64_t have, std::uint64_t want) {
    if (limit == 0) return std::uint64_t{0};
    const std::uint64_t used = taken + others + have;
    const std::uint64_t room = limit > used ? limit - used : 0;
    return want <= have ? want : have + std::min(want - have, room);
  };
  LentTable::Lent lent;
  lent.tasks = lend(settings.max_tasks, queue.unfinished(), all.tasks - own.tasks,
                    command.have_tasks, command.want_tasks);
  lent.bytes = lend(settings.max_bytes, queue.bytes, all.bytes - own.bytes, command.have_bytes,
                    command.want_bytes);
  tables.lent.set(id, sender.manager, lent);
  return {{}, lent.tasks, lent.bytes, rule_of(queue)};
}

void adopt_rates(Work& work) {
  for (const QueueId id : work.tables.rated_queues) {
    const Queue& queue = work.tables.queues[id];
    const std::int64_t used = rate_credit_max(queue.settings) - queue.rate_credit;
    update_rate(work, {id, {}}, (used + Queue::kClaimCredit - 1) / Queue::kClaimCredit);
  }
}

bool waits_for_rate(const Tables& tables, QueueId id) {
  const Queue& queue = tables.queues[id];
  return queue.ready > 0 && queue.waiting > 0 && queue.rate_credit < Queue::kClaimCredit;
}

void open_queues(Work& work, std::int64_t elapsed_ms) {
  Tables& tables = work.tables;
  const auto end_pauses = [&](auto& ends, std::int64_t now_ms) {
    while (!ends.empty() && ends.begin()->first <= now_ms) {
      Queue& queue = tables.queues.edit(ends.begin()->second);
      leave_pause_end(tables, queue);
      queue.settings.paused = false;
      queue.settings.paused_until = WallTime();
      queue.pause_real_end_ms = 0;
      if (queue.ready > 0) reopen_queue(work, queue.id);
    }
  };
  end_pauses(tables.pause_ends, tables.counters.calendar.ms);
  end_pauses(tables.pause_real_ends, tables.counters.real_ms);
  for (const QueueId id : tables.rated_queues) {
    // Under load there is a tick every millisecond, so an idle queue must cost little.
    if (tables.queues[id].rate_credit == rate_credit_max(tables.queues[id].settings)) continue;
    Queue& queue = tables.queues.edit(id);
    const bool waited = waits_for_rate(tables, id);
    queue.rate_credit = std::min(rate_credit_max(queue.settings),
                                 queue.rate_credit + elapsed_ms * queue.settings.max_rate);
    if (waited && !waits_for_rate(tables, id)) reopen_queue(work, id);
  }
}

}  // namespace baton::center
