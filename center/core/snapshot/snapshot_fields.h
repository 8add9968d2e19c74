// The fields of every snapshot item, in the order they are stored. Writer and reader share these
// lists.
#pragma once

#include <utility>

#include "center/core/snapshot/snapshot_archive.h"
#include "center/core/tables/tables.h"
#include "common/base/options/setting_rows.h"

namespace baton::center {

void fields(auto& ar, Counters& c) {
  ar(c.index, c.cluster, c.generation, c.term);
  ar(c.grants, c.completions, c.superseded, c.created, c.sessions, c.claimed, c.waiting);
  ar(c.lease_ms, c.grace_until_ms, c.calendar, c.last_wall, c.state_hash);
  if (!ar.since(Rules::k5)) {
    if (ar.reads()) {  // At level 1, real time is lease time.
      c.real_ms = c.wall_at_ms = c.lease_ms;
      c.own_wall = c.last_wall;
    }
    return;
  }
  ar(c.rules, c.real_ms, c.away_ms, c.own_wall, c.wall_at_ms, c.boot);
  ar(c.clock_ms);
  OutcomeTotals& o = c.outcomes;
  ar(o.created, o.done, o.dead, o.cancelled, o.quarantined, o.uncertain);
  if (!ar.since(Rules::k6)) return;
  ar.list(c.lineage.restores,
          [](auto& a, Lineage::Start& start) { a(start.generation, start.first); });
  ar(c.replicas, c.catalog_version, c.topic_ids);
  if (ar.since(Rules::k7)) ar(c.repair_after_ms);
  if (ar.since(Rules::k8)) ar(c.event_time, c.began_at_8, c.created_below_8);
  if (ar.since(Rules::k8)) ar(c.finished_max, c.led_below_8_ms);
}

void fields(auto& ar, std::string& name, CatalogTable::Stored& stored) {
  ar(name, stored.version, stored.value);
  ar(stored.position, stored.lost, stored.shard);
  if (!ar.since(Rules::k8) || !name.starts_with(kScheduleItems)) return;
  ar.list(stored.run_ends, [](auto& a, auto& e) { a(e.task, e.queue, e.state, e.at); });
}

void fields(auto& ar, Manager& m) {
  ar(m.name, m.address, m.store, m.incarnation, m.shards);
  ar(m.online, m.removed, m.since, m.sessions);
  if (ar.since(Rules::k7)) ar(m.draining, m.zone);
}

// The shard's task pages are separate items. `end` is its created_hi.
void fields(auto& ar, Shard& s, Offset& end) {
  ar(s.id, s.manager, s.store, s.epoch, s.life);
  ar(s.online, s.sealed, s.sealing, s.removed, s.missing_from, s.durable_end, s.crc_last);
  ar(s.registered_at, s.registered_next, s.caught_up_at, s.waiting, end);
  if (!ar.since(Rules::k6)) return;
  ar.list(s.starts, [](auto& a, LifeStart& start) { a(start.epoch, start.from); });
  ar(s.others_from, s.others_to);
  ShardGroup& g = s.group;
  ar.list(g.copies, [](auto& a, Copy& c) { a(c.id, c.store, c.wanted, c.member, c.voter); });
  ar(g.last_copy, g.roster_version, g.leader, g.led_by, g.led_in);
  ar(g.awaits_copies, g.closing, g.recovers_from, g.recovery, g.recovery_end);
}

// The values and columns of a page are run-length encoded.
template <class Value>
struct EqualRun {
  std::uint32_t count = 0;
  Value value{};
};
using ValueRun = EqualRun<TaskValue>;
using NumberRun = EqualRun<std::uint64_t>;
template <class Value>
void fields(auto& ar, EqualRun<Value>& run) {
  ar(run.count, run.value);
}

struct TaskPageItem {
  ShardId shard;
  std::uint64_t number = 0;
  bool has_values = false;
  std::vector<ValueRun> values;
  std::vector<NumberRun> extras;
  std::vector<NumberRun> keys;
  std::vector<NumberRun> bytes;
  std::array<TaskPages::Steps, TaskPages::kRuns> steps;
};
void fields(auto& ar, TaskPageItem& item, TaskPages::Page& page) {
  ar(item.shard, item.number, page.live, page.uniform);
  ar(page.created, page.order, item.has_values, item.values);
  ar(page.calendar_base, page.lease_base);
  if (ar.since(Rules::k5)) ar(page.real_base);
  ar(item.extras, item.bytes);
  if (ar.since(Rules::k5)) ar(item.steps);
  if (ar.since(Rules::k8)) ar(item.keys);
  if (!ar.since(Rules::k7)) return;
  auto arrivals = page.arrivals ? *page.arrivals : std::vector<TaskPages::Arrival>();
  ar.list(arrivals, [](auto& a, TaskPages::Arrival& arrival) {
    std::uint64_t order = arrival.order;
    std::uint64_t place = arrival.place;
    a(order, place);
    if (a.reads()) arrival = TaskPages::Arrival::of(order, place);
  });
  if (ar.reads() && !arrivals.empty()) page.arrivals = decltype(page.arrivals)(std::move(arrivals));
}

void fields(auto& ar, TaskPages::Single& s) {
  ar(s.value, s.key, s.bytes, s.title, s.extra, s.order, s.exact_order, s.created);
}

void fields(auto& ar, QueueSettings& settings) {
  auto row = setting_rows().begin();
  for_each_setting([&](const char*, auto setting, auto) {
    if (ar.since(FeatureLevel{row->since.level})) ar(settings.*setting);
    ++row;
  });
  if (ar.reads() && !ar.since(Rules::k7)) settings.max_rate_count = settings.max_rate;
}

void fields(auto& ar, Overtakings& overtaken) {
  ar(overtaken.count);
  if (ar.since(Rules::k5)) ar(overtaken.repaying);
}

void fields(auto& ar, Queue& q) {
  ar(q.id, q.name, q.ready, q.delayed, q.claimed, q.dead, q.quarantined);
  ar(q.done, q.created, q.finished.first, q.finished.last, q.finished.size);
  ar(q.held, q.blocked, q.acked, q.pending, q.cancelled, q.bytes, q.is_set, q.purging,
     q.rate_credit);
  ar(q.settings);
  ar.list(q.levels, [](auto& a, Level& level) {
    a(level.priority, level.passed, level.pass, level.plain.overtaken, level.plain.pass,
      level.plain.in_turn);
  });
  if (ar.since(Rules::k5)) ar(q.pause_real_end_ms, q.stay, q.died);
  if (ar.since(Rules::k7)) ar(q.throttled);
  if (ar.since(Rules::k8)) ar(q.replaced.first, q.replaced.last, q.replaced.size, q.last_cut);
}

// The part of a lane that cannot be rebuilt from its tasks.
struct LaneItem {
  std::uint32_t priority = 0;
  Overtakings overtaken;
  std::uint64_t pass = 0;
  bool in_turn = false;
};
void fields(auto& ar, std::uint32_t& slot, FairKey& key, std::vector<LaneItem>& lanes) {
  ar(slot, key.queue, key.name, key.serial, key.weight, key.claimed, key.tasks);
  if (ar.since(Rules::k7)) ar(key.throttled);
  ar.list(lanes, [](auto& a, LaneItem& lane) {
    a(lane.priority, lane.overtaken, lane.pass, lane.in_turn);
  });
}

void fields(auto& ar, OptionsRow& o) {
  TaskLimits& l = o.limits;
  ar(o.task, o.state, o.ready_at_ms, o.time_to_live_at_ms, o.total_at_ms, o.wait_until_ms,
     o.wait_timeout_ms, l.attempt_timeout_ms);
  ar(l.max_attempts, o.order_key, o.fair_key, o.after_open, o.after_failed, o.on_failed, o.unborn,
     o.parent, o.parent_token, o.retry_of, o.failed_in);
  if (ar.since(Rules::k5)) ar(l.max_expiries, o.has_delay, l.max_total_attempts);
  if (ar.since(Rules::k7)) ar(o.soft_total, l.backoff_min_ms, l.backoff_max_ms, o.awaited);
}

// An ordering key with a part of its series. A long series takes several items.
struct OrderItem {
  std::uint32_t slot = 0;
  OrderKey key;                // Its series is not stored.
  TaskSeries::Place next = 1;  // the place that the next task will get
  std::vector<std::pair<TaskId, TaskSeries::Place>> series;
};
void fields(auto& ar, OrderItem& item) {
  OrderKey& key = item.key;
  ar(item.slot, key.queue, key.name, key.holder, key.tasks, item.next, item.series);
  if (ar.since(Rules::k7)) ar(key.replaceable, key.replacing_since_ms);
  if (ar.since(Rules::k8)) ar(key.newest);
}

void fields(auto& ar, KeyTable::Item& item) {
  ar(item.queue, item.hash, item.task, item.content_hash, item.at_s);
  if (ar.since(Rules::k5)) ar(item.cancelled);
  if (ar.since(Rules::k8)) ar(item.outlasts);
}

void fields(auto& ar, Family& family) {
  ar(family.open, family.failed, family.pending, family.decision, family.policy);
  if (ar.since(Rules::k7)) ar(family.awaits);
}

void fields(auto& ar, Unborn& unborn) {
  ar(unborn.token, unborn.key, unborn.content_hash, unborn.has_key);
}

void fields(auto&, std::monostate&) {}  // the value in a PagedSet

void fields(auto& ar, FamilyTable::Told& told) { ar(told.failed); }

void fields(auto& ar, LentTable::Lent& lent) { ar(lent.tasks, lent.bytes); }

void fields(auto& ar, Checkpoint& saved) {
  ar(saved.place.shard, saved.place.lsn, saved.place.bytes, saved.token);
  if (ar.since(Rules::k7)) ar(saved.has_steps);
}

void fields(auto& ar, Suspension& wait) {
  ar(wait.until_ms, wait.signal);
  if (ar.since(Rules::k8)) ar(wait.for_news, wait.or_children, wait.news);
}

void fields(auto& ar, Arrival& a) { ar(a.name, a.value, a.number, a.clock_ms, a.starts); }

void fields(auto& ar, SignalArrival& s) { ar(s.name, s.number, s.clock_ms, s.id); }

void fields(auto& ar, Piece& p) { ar(p.place.shard, p.place.lsn, p.place.bytes, p.token); }

void fields(auto& ar, WorkflowRow& w) {
  ar(w.pieces, w.signals, w.news, w.last_start, w.ahead_ms, w.redrives, w.forced,
     w.cancel_requested);
}

void fields(auto& ar, KeptChild& kept) { ar(kept.token, kept.stays); }

void fields(auto& ar, RateTable::Meter& meter) { ar(meter.due_ns, meter.check_ms); }

void fields(auto& ar, TaskLog& log) {
  ar(log.trim_at_ms, log.forgotten);
  ar.list(log.attempts, [](auto& a, AttemptLog& l) {
    a(l.token, l.attempt, l.limit, l.end, l.last_shard, l.last_lsn);
    a.list(l.chunks,
           [](auto& b, ChunkPlace& c) { b(c.offset, c.length, c.shard, c.lsn, c.added_ms); });
  });
}

void fields(auto& ar, Reason& reason) {
  ar(reason.text);
  if (ar.since(Rules::k8)) ar(reason.fingerprint);
}

void fields(auto& ar, Progress& progress) { ar(progress.percent, progress.text); }

void fields(auto& ar, TaskRow& r) {
  ar(r.task, r.token, r.deadline_ms, r.claimed_at_ms, r.number);
  ar(r.result_lsn, r.result_shard, r.result_bytes, r.queue, r.session, r.line, r.lease_ms);
  ar(r.attempt, r.failures, r.expiries, r.older, r.newer, r.newer_in_queue);
  ar(r.priority, r.state, r.damaged);
  ar(r.options, r.order_key, r.fair_key, r.acked, r.keeps_payload, r.place);
  if (ar.since(Rules::k5)) ar(r.claimed_real_ms, r.started, r.last_end);
  if (!ar.since(Rules::k6)) return;
  std::uint8_t taken_away = r.taken_away;
  bool result_cut = r.result_cut;
  bool writer_killed = r.writer_killed;
  ar(taken_away, result_cut, writer_killed);
  if (ar.reads()) {
    r.taken_away = taken_away & TaskRow::kTakenAwayMax;
    r.result_cut = result_cut;
    r.writer_killed = writer_killed;
  }
}

void fields(auto& ar, Origin& origin) {
  ar(origin.parent, origin.retry_of);
  if (ar.since(Rules::k7)) ar(origin.replaced_by);
  if (ar.since(Rules::k8)) ar(origin.newer);
}

void fields(auto& ar, TitleTable::Item& title) {
  ar(title.number, title.type, title.name, title.labels);
  if (!ar.since(Rules::k8)) return;
  TaskLimits& l = title.limits;
  ar(title.tombstone, l.attempt_timeout_ms, l.backoff_min_ms, l.backoff_max_ms);
  ar(l.max_attempts, l.max_expiries, l.max_total_attempts);
}

// The titles of one page. Entries for finished or future tasks are meaningless.
struct TitleRunsItem {
  ShardId shard;
  std::uint64_t page = 0;
  std::vector<NumberRun> titles;
};
void fields(auto& ar, TitleRunsItem& item) { ar(item.shard, item.page, item.titles); }

// A session's lines and claims are restored from their own items.
struct SessionItem {
  std::uint32_t slot = 0;
  std::int64_t idle_at_ms = 0;
  OpSeq answered_through;
  std::vector<OperationOutcomes::Item> outcomes;
};
void fields(auto& ar, SessionItem& item, Session& s) {
  ar(item.slot, s.id, s.serial, s.consumer, s.conn_epoch, s.manager);
  ar(s.incarnation, s.credit, s.grants, s.seen_ms, s.last_line, s.served_line);
  ar(item.idle_at_ms, item.answered_through);
  ar.list(item.outcomes, [](auto& a, OperationOutcomes::Item& o) { a(o.seq, o.verdict); });
  ar(s.served_count);
  if (!ar.since(Rules::k5)) return;
  ar(s.bearer, s.connected, s.consumes, s.present, s.listed_until_ms);
  ar(s.of_agent, s.window);
  if (ar.since(Rules::k6)) ar(s.has_left, s.user);
  if (ar.since(Rules::k7)) ar(s.served_queue);
  if (ar.since(Rules::k8))
    ar.list(s.poll, [](auto& a, auto& d) { a(d.conn_epoch, d.line, d.queue, d.lease, d.total); });
}

void fields(auto& ar, Line& l) {
  ar(l.id, l.session, l.queue, l.lease_ms, l.task, l.waiting, l.turn);
}

// Agents are stored by name and get new slots. Their reservations follow from the migrations.
void fields(auto& ar, Agent& agent) {
  ar(agent.name, agent.session, agent.serial);
  ar(agent.profile.slots, agent.profile.types, agent.profile.labels);
  AgentLoad& load = agent.load;
  ar(load.cpu_percent, load.memory_percent, load.running, load.free_slots);
  ar(load.overloaded, load.draining);
  ar(agent.heard_ms, agent.online, agent.has_left);
  ar(agent.drained_by_hand, agent.overloaded_by_hand, agent.search_from);
}

void fields(auto& ar, Migration& migration) {
  ar(migration.target, migration.reserved_until_ms, migration.automatic);
}

void fields(auto& ar, Producer& p) {
  ar(p.id, p.resolved_below, p.idle_at_ms, p.seen_ms);
  ar.list(p.plain, [](auto& a, PlainNumbers& run) { a(run.seq, run.first, run.count); });
}

void fields(auto& ar, MovedNumber& n) {
  ar(n.seq, n.task, n.has_hash, n.content_hash, n.resolved_at);
  ar(n.shards_then, n.anywhere, n.maybe_at, n.moved);
}

void fields(auto& ar, CompletionRing::Item& item) { ar(item.token, item.task); }

void fields(auto& ar, BarTable::Bar& bar) { ar(bar.until_ms, bar.length_ms, bar.over); }

void fields(auto& ar, Waiter& waiter, Visit& visit) {
  ar(waiter.task, waiter.keeps_key, visit.waits_for.task, visit.waits_for.keeps_key);
  ar(visit.stage, visit.dependent, visit.next_place, visit.is_placed);
}

enum class JobKind : std::uint8_t {
  kMatchQueue = 1,
  kOfferShard = 2,
  kSealShard = 3,
  kPurge = 4,     // subject: queue; next: task; others: (shard, end) pairs; name: user; may repeat
  kTelling = 5,   // subject: Ending; next: dependent; others: task, parent
  kBirth = 6,     // subject: acked; next: child; others: parent, token
  kFreeKey = 7,   // subject: slot of the ordering key
  kDeadKeys = 8,  // subject: queue; name: the next ordering key
  kSurplus = 9,   // subject: queue
  kSweep = 10,    // subject: slot of the ordering key; next: place in its series
  kFairLimit = 11,  // subject: queue; name: the next fairness key
  kSpared = 12,     // subject: queue; next: a task that its purge leaves; from level 6 on
  kRelease = 13,    // next: child; others: parent, token; from level 7 on
  kSuspect = 14,    // next: task; others: index; from level 8 on
  kSearch = 15,     // subject and next: the Waiter that it is at; others: the index at its start
};
struct JobItem {
  JobKind kind = JobKind::kMatchQueue;
  std::uint32_t subject = 0;
  std::uint64_t next = 0;
  std::vector<std::uint64_t> others{};
  std::string name{};
};
void fields(auto& ar, JobItem& job) { ar(job.kind, job.subject, job.next, job.others, job.name); }

// Table-wide values that belong to no other item.
struct Loose {
  std::uint64_t last_turn = 0;
  Incarnation last_incarnation;
  SlotList finished;
  std::uint64_t last_fair_serial = 0;
};
void fields(auto& ar, Loose& loose) {
  ar(loose.last_turn, loose.last_incarnation);
  ar(loose.finished.first, loose.finished.last, loose.finished.size);
  ar(loose.last_fair_serial);
}

}  // namespace baton::center
