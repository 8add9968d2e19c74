// The oracle's clocks and deadlines.
#include <algorithm>
#include <limits>

#include "common/base/text/duration_text.h"
#include "tests/model/ledger/oracle.h"

namespace baton::center::model {
namespace {

constexpr std::int64_t kNever = std::numeric_limits<std::int64_t>::max();

}  // namespace

void Oracle::read_clock(const Entry& entry) {
  timed_ = entry.clock.has_value() && !has(Mistake::kDelayByLease);
  if (!timed_) return;
  const std::int64_t clock = entry.clock->count();
  if (clock_ != 0 && clock > clock_) {
    real += clock - clock_;
    led += clock - clock_;
  }
  clock_ = std::max(clock_, clock);
}

void Oracle::begin_term(const TermStart& c) {
  if (c.term > term_ && since(Rules::k5))
    effects_.presence.push_back({Presence::Who::kCenter, true});
  term_ = std::max(term_, c.term);
  if (!cluster_) replicas = std::max(replicas, c.replicas);
  if (!cluster_ && since(Rules::k7)) repair_after = std::chrono::minutes(30);
  if (!cluster_) began_at_8_ = since(Rules::k8);
  if (!cluster_) cluster_ = c.cluster;
  grace_until_ = has(Mistake::kNoGrace) ? now : now + 10'000;
  if (c.clock != Millis(0)) count_time_away(c);
  if (since(Rules::k6) && c.generation.value() > generation) restore(c.generation);
  for (auto& [id, session] : sessions) {
    if (!session.bearer || !since(Rules::k8)) continue;
    session.lines.clear();
    session.credit = session.grants;
    session.last_line = LineId();
  }
}

void Oracle::count_time_away(const TermStart& c) {
  const bool same_boot = c.boot && c.boot == boot_;
  std::int64_t away = 0;
  if (c.away) {
    away = c.away->count();
  } else if (same_boot) {
    away = c.clock.count() - clock_;
  } else if (own_wall_ != 0 && !has(Mistake::kNewBootIsNothing)) {
    away = c.wall.ms - own_wall_ - (real - wall_at_);
  }
  if (away > 0 && !has(Mistake::kAwayIsNothing)) real += away;
  boot_ = c.boot;
  clock_ = c.clock.count();
}

// Returns true if the task's delay or not_before has not passed yet.
bool Oracle::is_early(const OracleTask& task) const {
  if (task.redriven || has(Mistake::kEarly)) return false;
  return task.delay_end != 0 ? task.delay_end > real : task.options.not_before.ms > calendar;
}

void Oracle::tick(const Tick& c) {
  const std::int64_t elapsed = std::clamp<std::int64_t>(c.elapsed.count(), 0, 1000);
  now += elapsed;
  if (!timed_) {
    real += elapsed;
    led += elapsed;
  }
  own_wall_ = c.wall.ms + c.own_off.count();
  wall_at_ = real;
  if (c.wall.ms > calendar || (c.sets_back && since(Rules::k7))) calendar = c.wall.ms;
  open_queues(elapsed);
  break_circles();
  do_due();
}

// Returns the lease time at which the task has waited too long, or 0.
std::int64_t Oracle::waiting_end(const OracleTask& task) const {
  std::int64_t end = 0;
  for (const std::int64_t at : {task.ttl_at, task.total_at, task.wait_until}) {
    if (at != 0 && (end == 0 || at < end)) end = at;
  }
  return task.waits() ? end : 0;
}

void Oracle::do_due() {
  expire_agents();
  // Returns the task with the smallest (time, number) among those whose time has passed.
  const auto first_due = [this](std::int64_t over, auto&& time, auto&& number) {
    std::map<std::pair<std::int64_t, std::uint64_t>, TaskId> due;
    for (const TaskId id : alive_) {
      const std::int64_t at = time(tasks[id]);
      if (at != kNever && at <= over) due[{at, number(id)}] = id;
    }
    return due.empty() ? TaskId() : due.begin()->second;
  };
  const auto token = [this](TaskId id) { return tasks[id].token.value(); };
  const auto itself = [](TaskId id) { return id.value(); };
  const auto lease_end = [this](const OracleTask& task) {
    return task.state == TaskState::kClaimed && now >= grace_until_ ? task.deadline : kNever;
  };
  const auto backoff_end = [](const OracleTask& task) {
    return task.state == TaskState::kDelayed && task.backs_off ? task.deadline : kNever;
  };
  const auto not_before = [](const OracleTask& task) {
    const bool delayed =
        task.state == TaskState::kDelayed && !task.backs_off && task.delay_end == 0;
    return delayed ? task.options.not_before.ms : kNever;
  };
  const auto delay_end = [](const OracleTask& task) {
    const bool delayed =
        task.state == TaskState::kDelayed && !task.backs_off && task.delay_end != 0;
    return delayed ? task.delay_end : kNever;
  };
  const auto wait_end = [this](const OracleTask& task) {
    const std::int64_t end = waiting_end(task);
    return end == 0 ? kNever : end;
  };
  // Usually nothing is due.
  const bool any = std::any_of(alive_.begin(), alive_.end(), [&](TaskId id) {
    const OracleTask& task = tasks[id];
    return lease_end(task) <= now || backoff_end(task) <= real || delay_end(task) <= real ||
           not_before(task) <= calendar || wait_end(task) <= now;
  });
  if (any) {
    while (const TaskId id = first_due(now, lease_end, token)) expire(id);
    while (const TaskId id = first_due(real, backoff_end, token))
      come_back(id, tasks[id].postponed ? Cause::kDelayOver : Cause::kBackoffOver, tasks[id].token,
                {});
    while (const TaskId id = first_due(calendar, not_before, itself))
      unblock(id, Cause::kDelayOver);
    while (const TaskId id = first_due(real, delay_end, itself)) unblock(id, Cause::kDelayOver);
    while (const TaskId id = first_due(now, wait_end, itself)) end_wait(id);
  }
  open_rates();
  for (auto& [name, queue] : of_queue) {
    const std::int64_t age = queue.settings.keep_age.count();
    while (!queue.finished.empty() && !has(Mistake::kKeepsLong) &&
           tasks[queue.finished.front()].deadline + age <= now)
      cut(queue.finished.front(), client::ResultsLimit::kKeepAge);
  }
  while (give_way()) continue;
  drop_idle_sessions();
  drop_idle_producers();
  open_bars();
  while (discard_expired()) continue;
}

std::int64_t Oracle::time_limit(const OracleTask& task) const {
  return since(Rules::k6) ? std::max<std::int64_t>(1, attempt_end(task) - task.claimed_at) : 0;
}

// Ends a claim whose time has run out.
void Oracle::expire(TaskId id) {
  const OracleTask& task = tasks[id];
  const bool total = task.total_at != 0 && task.total_at <= now;
  const bool attempt = task.deadline >= attempt_end(task) + 1000;
  lose(id, total ? LostCause::kTimeout : LostCause::kLease);
  cut_off(id, total, attempt ? Cause::kAttemptTimeout : Cause::kExpired,
          attempt ? time_limit(task) : 0);
}

// Counts an expiry. If `limit` is not 0, the reason names it.
void Oracle::cut_off(TaskId id, bool total, Cause cause, std::int64_t limit) {
  OracleTask& task = tasks[id];
  const QueueSettings& settings = queue_of(task).settings;
  ++(has(Mistake::kExpiryCounts) ? task.failures : task.expiries);
  if (total) {
    task.reason.reset();
    return end(id, TaskState::kDead, Cause::kTotalTimeout, task.token, task.session);
  }
  if (limit != 0) {
    task.reason = timeout_reason(Millis(limit));
    effects_.timeouts.push_back({task.token, Millis(limit)});
  }
  if (settings.on_uncertain == OnUncertain::kHold && !is_gone(id) && !has(Mistake::kNeverHolds)) {
    if (limit == 0) task.reason.reset();
    return move(id, TaskState::kHeld, Cause::kUncertain, task.token, task.session);
  }
  if (is_spent(task, task.expiries, task.options.max_expiries, settings.max_expiries)) {
    if (limit == 0) task.reason.reset();
    return end(id, TaskState::kDead, Cause::kExpiriesSpent, task.token, task.session);
  }
  come_back(id, cause, task.token, task.session);
}

// Ends a task that has waited too long.
void Oracle::end_wait(TaskId id) {
  OracleTask& task = tasks[id];
  task.reason.reset();
  if (task.total_at != 0 && task.total_at <= now) {
    end(id, TaskState::kDead, Cause::kTotalTimeout);
  } else if (task.ttl_at != 0 && task.ttl_at <= now) {
    task.result = {};
    end(id, TaskState::kCancelled, Cause::kTimeToLive);
  } else {
    end(id, TaskState::kDead, Cause::kWaitTimeout);
  }
}

void Oracle::drop_idle_sessions() {
  for (auto at = sessions.begin(); at != sessions.end();) {
    OracleSession& session = at->second;
    const bool due = session.looked_at <= now;
    const bool claims = std::any_of(claimed_.begin(), claimed_.end(),
                                    [&](TaskId id) { return tasks[id].session == at->first; });
    const bool in_use = claims || has_name(at->first) ||
                        (wants_more(at->first) && !session.lines.empty()) ||
                        (session.bearer && session.connected && is_online(session.manager));
    if (due && session.seen + 600'000 <= now && !in_use) {
      at = sessions.erase(at);
      continue;
    }
    if (due) session.looked_at = in_use ? now + 600'000 : session.seen + 600'000;
    ++at;
  }
}

void Oracle::drop_idle_producers() {
  for (auto& [id, producer] : producers) {
    if (!producer.active || producer.looked_at > now) continue;
    producer.looked_at = producer.seen + 600'000;
    if (producer.looked_at > now) continue;
    producer.active = false;
    std::erase_if(producer.numbers, [](const auto& number) { return !number.second.moved; });
    for (auto& [seq, number] : producer.numbers) {
      if (number.resolved_at == 0) linger(number);
    }
  }
  std::erase_if(producers,
                [](const auto& p) { return !p.second.active && p.second.numbers.empty(); });
}

void Oracle::open_bars() {
  std::vector<ShardId> opened;
  for (auto& [key, bar] : bars_) {
    if (bar.over || bar.until > now) continue;
    bar.over = true;
    opened.push_back(key.second);
  }
  std::erase_if(bars_,
                [this](const auto& b) { return b.second.over && b.second.until + 30'000 <= now; });
  std::sort(opened.begin(), opened.end());
  for (const ShardId shard : opened) offer_shard(shard);
}

}  // namespace baton::center::model
