// The fields of every snapshot item, in the order they are stored. Writer and reader share these
// lists.
#pragma once

#include <utility>

#include "center/core/snapshot/snapshot_archive.h"
#include "center/core/tables/tables.h"
#include "common/base/options/setting_rows.h"

namespace baton::center {

template <class Archive>
void fields(Archive& ar, Counters& c) {
  ar(c.index), ar(static_cast<Uuid&>(c.cluster)), ar(c.generation), ar(c.term);
  ar(c.grants), ar(c.completions), ar(c.superseded), ar(c.created), ar(c.sessions), ar(c.claimed),
      ar(c.waiting);
  ar(c.lease_ms), ar(c.grace_until_ms), ar(c.calendar), ar(c.last_wall), ar(c.state_hash);
  if (!ar.since(Rules::k5)) {
    if constexpr (Archive::kReads) {  // At level 1, real time is lease time.
      c.real_ms = c.wall_at_ms = c.lease_ms;
      c.own_wall = c.last_wall;
    }
    return;
  }
  ar(c.rules), ar(c.real_ms), ar(c.away_ms), ar(c.own_wall), ar(c.wall_at_ms), ar(c.boot);
  ar(c.clock_ms);
  OutcomeTotals& o = c.outcomes;
  ar(o.created), ar(o.done), ar(o.dead), ar(o.cancelled), ar(o.quarantined), ar(o.uncertain);
  if (!ar.since(Rules::k6)) return;
  ar.list(c.lineage.restores,
          [](auto& a, Lineage::Start& start) { a(start.generation), a(start.first); });
  ar(c.replicas), ar(c.catalog_version), ar(c.topic_ids);
  if (ar.since(Rules::k7)) ar(c.repair_after_ms);
  if (ar.since(Rules::k8)) ar(c.event_time), ar(c.keeps_unfinished_keys), ar(c.created_below_8);
}

template <class Archive>
void fields(Archive& ar, std::string& name, CatalogTable::Stored& stored) {
  ar(name), ar(stored.version), ar(stored.value);
  ar(stored.position), ar(stored.lost), ar(stored.shard);
  if (!ar.since(Rules::k8) || !name.starts_with(kScheduleItems)) return;
  ar.list(stored.run_ends, [](auto& a, auto& e) { a(e.task), a(e.queue), a(e.state), a(e.at); });
}

template <class Archive>
void fields(Archive& ar, Manager& m) {
  ar(m.name), ar(m.address), ar(static_cast<Uuid&>(m.store)), ar(m.incarnation);
  ar.list(m.shards, [](auto& a, ShardId& id) { a(id); });
  ar(m.online), ar(m.removed), ar(m.since), ar(m.sessions);
  if (ar.since(Rules::k7)) ar(m.draining), ar(m.zone);
}

// The shard's task pages are separate items. `end` is its created_hi.
template <class Archive>
void fields(Archive& ar, Shard& s, Offset& end) {
  ar(s.id), ar(s.manager), ar(static_cast<Uuid&>(s.store)), ar(s.epoch),
      ar(static_cast<Uuid&>(s.life));
  ar(s.online), ar(s.sealed), ar(s.sealing), ar(s.removed), ar(s.missing_from), ar(s.durable_end),
      ar(s.crc_last);
  ar(s.registered_at), ar(s.registered_next), ar(s.caught_up_at), ar(s.waiting), ar(end);
  if (!ar.since(Rules::k6)) return;
  ar.list(s.starts, [](auto& a, LifeStart& start) { a(start.epoch), a(start.from); });
  ar(s.others_from), ar(s.others_to);
  ShardGroup& g = s.group;
  ar.list(g.copies, [](auto& a, Copy& c) {
    a(c.id), a(static_cast<Uuid&>(c.store)), a(c.wanted), a(c.member), a(c.voter);
  });
  ar(g.last_copy), ar(g.roster_version), ar(g.leader), ar(g.led_by), ar(g.led_in);
  ar(g.awaits_copies), ar(g.closing), ar(g.recovers_from), ar(g.recovery), ar(g.recovery_end);
}

// The values and columns of a page are run-length encoded.
struct ValueRun {
  std::uint32_t count = 0;
  TaskValue value;
};
struct NumberRun {
  std::uint32_t count = 0;
  std::uint32_t number = 0;
};
struct TaskPageItem {
  ShardId shard;
  std::uint64_t number = 0;
  bool has_values = false;
  std::vector<ValueRun> values;
  std::vector<NumberRun> extras;
  std::vector<NumberRun> bytes;
  std::array<TaskPages::Steps, TaskPages::kRuns> steps;
};
template <class Archive>
void fields(Archive& ar, TaskPageItem& item, TaskPages::Page& page) {
  ar(item.shard), ar(item.number), ar(page.live), ar(page.uniform);
  for (std::int64_t& time : page.created) ar(time);
  for (std::uint64_t& order : page.order) ar(order);
  ar(item.has_values);
  ar.list(item.values, [](auto& a, ValueRun& run) { a(run.count), a(run.value); });
  for (std::int64_t& base : page.calendar_base) ar(base);
  for (std::int64_t& base : page.lease_base) ar(base);
  if (ar.since(Rules::k5)) {
    for (std::int64_t& base : page.real_base) ar(base);
  }
  const auto numbers = [](auto& a, NumberRun& run) { a(run.count), a(run.number); };
  ar.list(item.extras, numbers);
  ar.list(item.bytes, numbers);
  if (!ar.since(Rules::k5)) return;
  for (TaskPages::Steps& steps : item.steps)
    ar.list(steps, [](auto& a, std::uint64_t& step) { a(step); });
  if (!ar.since(Rules::k7)) return;
  auto arrivals = page.arrivals ? *page.arrivals : std::vector<TaskPages::Arrival>();
  ar.list(arrivals, [](auto& a, TaskPages::Arrival& arrival) {
    std::uint64_t order = arrival.order;
    std::uint64_t place = arrival.place;
    a(order), a(place);
    if constexpr (Archive::kReads) arrival = TaskPages::Arrival::of(order, place);
  });
  if (Archive::kReads && !arrivals.empty())
    page.arrivals = decltype(page.arrivals)(std::move(arrivals));
}

template <class Archive>
void fields(Archive& ar, QueueSettings& settings) {
  auto row = setting_rows().begin();
  for_each_setting([&](const char*, auto setting, auto) {
    if (ar.since(FeatureLevel{row->since.level})) ar(settings.*setting);
    ++row;
  });
  if (Archive::kReads && !ar.since(Rules::k7)) settings.max_rate_count = settings.max_rate;
}

template <class Archive>
void fields(Archive& ar, Overtakings& overtaken) {
  ar(overtaken.count);
  if (ar.since(Rules::k5)) ar(overtaken.repaying);
}

template <class Archive>
void fields(Archive& ar, Queue& q) {
  ar(q.id), ar(q.name), ar(q.ready), ar(q.delayed), ar(q.claimed), ar(q.dead), ar(q.quarantined);
  ar(q.done), ar(q.created), ar(q.finished.first), ar(q.finished.last), ar(q.finished.size);
  ar(q.held), ar(q.blocked), ar(q.acked), ar(q.pending), ar(q.cancelled), ar(q.bytes), ar(q.is_set),
      ar(q.purging), ar(q.rate_credit);
  fields(ar, q.settings);
  ar.list(q.levels, [](auto& a, Level& level) {
    a(level.priority), a(level.passed), a(level.pass), fields(a, level.plain.overtaken),
        a(level.plain.pass), a(level.plain.in_turn);
  });
  if (ar.since(Rules::k5)) ar(q.pause_real_end_ms), ar(q.stay), ar(q.died);
  if (ar.since(Rules::k7)) ar(q.throttled);
  if (ar.since(Rules::k8)) ar(q.replaced.first), ar(q.replaced.last), ar(q.replaced.size);
}

// The part of a lane that cannot be rebuilt from its tasks.
struct LaneItem {
  std::uint32_t priority = 0;
  Overtakings overtaken;
  std::uint64_t pass = 0;
  bool in_turn = false;
};
template <class Archive>
void fields(Archive& ar, std::uint32_t& slot, FairKey& key, std::vector<LaneItem>& lanes) {
  ar(slot), ar(key.queue), ar(key.name), ar(key.serial), ar(key.weight), ar(key.claimed),
      ar(key.tasks);
  if (ar.since(Rules::k7)) ar(key.throttled);
  ar.list(lanes, [](auto& a, LaneItem& lane) {
    a(lane.priority), fields(a, lane.overtaken), a(lane.pass), a(lane.in_turn);
  });
}

template <class Archive>
void fields(Archive& ar, std::uint32_t& slot, OptionsRow& o) {
  ar(slot), ar(o.task), ar(o.state), ar(o.ready_at_ms), ar(o.time_to_live_at_ms), ar(o.total_at_ms),
      ar(o.wait_until_ms), ar(o.wait_timeout_ms), ar(o.attempt_timeout_ms);
  ar(o.max_attempts), ar(o.order_key), ar(o.fair_key), ar(o.after_open), ar(o.after_failed),
      ar(o.on_failed), ar(o.unborn), ar(o.parent), ar(o.parent_token), ar(o.retry_of),
      ar(o.failed_in);
  if (ar.since(Rules::k5)) ar(o.max_expiries), ar(o.has_delay), ar(o.max_total_attempts);
  if (ar.since(Rules::k7))
    ar(o.soft_total), ar(o.backoff_min_ms), ar(o.backoff_max_ms), ar(o.awaited);
}

// An ordering key with a part of its series. A long series takes several items.
struct OrderItem {
  std::uint32_t slot = 0;
  OrderKey key;                // Its series is not stored.
  TaskSeries::Place next = 1;  // the place that the next task will get
  std::vector<std::pair<TaskId, TaskSeries::Place>> series;
};
template <class Archive>
void fields(Archive& ar, OrderItem& item) {
  OrderKey& key = item.key;
  ar(item.slot), ar(key.queue), ar(key.name), ar(key.holder), ar(key.tasks), ar(item.next);
  ar.list(item.series, [](auto& a, auto& place) { a(place.first), a(place.second); });
  if (ar.since(Rules::k7)) ar(key.replaceable), ar(key.replacing_since_ms);
  if (ar.since(Rules::k8)) ar(key.newest);
}

template <class Archive>
void fields(Archive& ar, KeyTable::Item& item) {
  ar(item.queue), ar(item.hash), ar(item.task), ar(item.content_hash), ar(item.at_s);
  if (ar.since(Rules::k5)) ar(item.cancelled);
  if (ar.since(Rules::k8)) ar(item.outlasts);
}

template <class Archive>
void fields(Archive& ar, TaskId& parent, Family& family) {
  ar(parent), ar(family.open), ar(family.failed), ar(family.pending), ar(family.decision),
      ar(family.policy);
  if (ar.since(Rules::k7)) ar(family.awaits);
}

template <class Archive>
void fields(Archive& ar, std::pair<TaskId, TaskId>& parent_and_child, Unborn& unborn) {
  ar(parent_and_child.first), ar(parent_and_child.second);
  ar(unborn.token), ar(unborn.key), ar(unborn.content_hash), ar(unborn.has_key);
}

template <class Archive>
void fields(Archive& ar, std::pair<TaskId, TaskId>& task_and_dependent, FamilyTable::Told& told) {
  ar(task_and_dependent.first), ar(task_and_dependent.second), ar(told.failed);
}

template <class Archive>
void fields(Archive& ar, LentTable::Key& key, LentTable::Lent& lent) {
  ar(key.first), ar(key.second), ar(lent.tasks), ar(lent.bytes);
}

template <class Archive>
void fields(Archive& ar, TaskId& task, Checkpoint& saved) {
  ar(task), ar(saved.place.shard), ar(saved.place.lsn), ar(saved.place.bytes), ar(saved.token);
  if (ar.since(Rules::k7)) ar(saved.has_steps);
}

template <class Archive>
void fields(Archive& ar, TaskId& task, std::uint64_t& save_number) {
  ar(task), ar(save_number);
}

template <class Archive>
void fields(Archive& ar, TaskId& task, Suspension& wait) {
  ar(task), ar(wait.until_ms), ar(wait.signal);
}

template <class Archive>
void fields(Archive& ar, SignalTable::Key& key, std::string& value) {
  ar(key.first), ar(key.second), ar(value);
}

template <class Archive>
void fields(Archive& ar, std::pair<TaskId, TaskId>& parent_and_child, KeptChild& kept) {
  ar(parent_and_child.first), ar(parent_and_child.second), ar(kept.token), ar(kept.stays);
}

template <class Archive>
void fields(Archive& ar, RateTable::Key& key, RateTable::Meter& meter) {
  ar(key.first), ar(key.second), ar(meter.due_ns), ar(meter.check_ms);
}

template <class Archive>
void fields(Archive& ar, TaskId& task, TaskLog& log) {
  ar(task), ar(log.trim_at_ms), ar(log.forgotten);
  ar.list(log.attempts, [](Archive& a, AttemptLog& l) {
    a(l.token), a(l.attempt), a(l.limit), a(l.end), a(l.last_shard), a(l.last_lsn);
    a.list(l.chunks, [](Archive& b, ChunkPlace& c) {
      b(c.offset), b(c.length), b(c.shard), b(c.lsn), b(c.added_ms);
    });
  });
}

template <class Archive>
void fields(Archive& ar, TaskId& task, Progress& progress) {
  ar(task), ar(progress.percent), ar(progress.text);
}

template <class Archive>
void fields(Archive& ar, std::uint32_t& slot, TaskRow& r) {
  ar(slot), ar(r.task), ar(r.token), ar(r.deadline_ms), ar(r.claimed_at_ms), ar(r.number);
  ar(r.result_lsn), ar(r.result_shard), ar(r.result_bytes), ar(r.queue), ar(r.session), ar(r.line),
      ar(r.lease_ms);
  ar(r.attempt), ar(r.failures), ar(r.expiries), ar(r.older), ar(r.newer), ar(r.newer_in_queue);
  ar(r.priority), ar(r.state), ar(r.damaged);
  ar(r.options), ar(r.order_key), ar(r.fair_key), ar(r.acked), ar(r.keeps_payload), ar(r.place);
  if (ar.since(Rules::k5)) ar(r.claimed_real_ms), ar(r.started), ar(r.last_end);
  if (!ar.since(Rules::k6)) return;
  std::uint8_t taken_away = r.taken_away;
  bool result_cut = r.result_cut;
  bool writer_killed = r.writer_killed;
  ar(taken_away), ar(result_cut), ar(writer_killed);
  if constexpr (Archive::kReads) {
    r.taken_away = taken_away & TaskRow::kTakenAwayMax;
    r.result_cut = result_cut;
    r.writer_killed = writer_killed;
  }
}

template <class Archive>
void fields(Archive& ar, TaskId& task, Origin& origin) {
  ar(task), ar(origin.parent), ar(origin.retry_of);
  if (ar.since(Rules::k7)) ar(origin.replaced_by);
  if (ar.since(Rules::k8)) ar(origin.newer);
}

template <class Archive>
void fields(Archive& ar, std::uint32_t& number, Title& title, std::vector<std::string>& labels) {
  ar(number), ar(title.type), ar(title.name);
  ar.list(labels, [](auto& a, std::string& label) { a(label); });
  if (ar.since(Rules::k8)) ar(title.tombstone);
}

// The titles of one page. Entries for finished or future tasks are meaningless.
struct TitleRunsItem {
  ShardId shard;
  std::uint64_t page = 0;
  std::vector<NumberRun> titles;
};
template <class Archive>
void fields(Archive& ar, TitleRunsItem& item) {
  ar(item.shard), ar(item.page);
  ar.list(item.titles, [](auto& a, NumberRun& run) { a(run.count), a(run.number); });
}

// A session's lines and claims are restored from their own items.
struct SessionItem {
  std::uint32_t slot = 0;
  std::int64_t idle_at_ms = 0;
  OpSeq answered_through;
  std::vector<OperationOutcomes::Item> outcomes;
};
template <class Archive>
void fields(Archive& ar, SessionItem& item, Session& s) {
  ar(item.slot), ar(static_cast<Uuid&>(s.id)), ar(s.serial), ar(s.consumer), ar(s.conn_epoch),
      ar(s.manager);
  ar(s.incarnation), ar(s.credit), ar(s.grants), ar(s.seen_ms), ar(s.last_line), ar(s.served_line);
  ar(item.idle_at_ms), ar(item.answered_through);
  ar.list(item.outcomes, [](auto& a, OperationOutcomes::Item& o) { a(o.seq), a(o.verdict); });
  ar(s.served_count);
  if (!ar.since(Rules::k5)) return;
  ar(s.bearer), ar(s.connected), ar(s.consumes), ar(s.present), ar(s.listed_until_ms);
  ar(s.of_agent), ar(s.window);
  if (ar.since(Rules::k6)) ar(s.has_left), ar(s.user);
  if (ar.since(Rules::k7)) ar(s.served_queue);
}

template <class Archive>
void fields(Archive& ar, std::uint32_t& slot, Line& l) {
  ar(slot), ar(l.id), ar(l.session), ar(l.queue), ar(l.lease_ms), ar(l.task), ar(l.waiting),
      ar(l.turn);
}

// Agents are stored by name and get new slots. Their reservations follow from the migrations.
template <class Archive>
void fields(Archive& ar, Agent& agent) {
  const auto text = [](auto& a, std::string& one) { a(one); };
  ar(agent.name), ar(agent.session), ar(agent.serial), ar(agent.profile.slots);
  ar.list(agent.profile.types, text);
  ar.list(agent.profile.labels, text);
  AgentLoad& load = agent.load;
  ar(load.cpu_percent), ar(load.memory_percent), ar(load.running), ar(load.free_slots);
  ar(load.overloaded), ar(load.draining);
  ar(agent.heard_ms), ar(agent.online), ar(agent.has_left);
  ar(agent.drained_by_hand), ar(agent.overloaded_by_hand), ar(agent.search_from);
}

template <class Archive>
void fields(Archive& ar, TaskId& task, Migration& migration) {
  ar(task), ar(migration.target), ar(migration.reserved_until_ms), ar(migration.automatic);
}

template <class Archive>
void fields(Archive& ar, Producer& p) {
  ar(static_cast<Uuid&>(p.id)), ar(p.resolved_below), ar(p.idle_at_ms), ar(p.seen_ms);
  ar.list(p.plain, [](auto& a, PlainNumbers& run) { a(run.seq), a(run.first), a(run.count); });
}

template <class Archive>
void fields(Archive& ar, ProducerId& producer, MovedNumber& n) {
  ar(static_cast<Uuid&>(producer)), ar(n.seq), ar(n.task), ar(n.has_hash), ar(n.content_hash),
      ar(n.resolved_at);
  ar(n.shards_then), ar(n.anywhere);
  ar.list(n.maybe_at, [](auto& a, ShardId& id) { a(id); });
  ar(n.moved);
}

template <class Archive>
void fields(Archive& ar, CompletionRing::Item& item) {
  ar(item.token), ar(item.task);
}

template <class Archive>
void fields(Archive& ar, BarTable::Key& key, BarTable::Bar& bar) {
  ar(key.first), ar(key.second), ar(bar.until_ms), ar(bar.length_ms), ar(bar.over);
}

template <class Archive>
void fields(Archive& ar, Waiter& waiter, Visit& visit) {
  ar(waiter.task), ar(waiter.keeps_key), ar(visit.waits_for.task), ar(visit.waits_for.keeps_key);
  ar(visit.stage), ar(visit.dependent), ar(visit.next_place), ar(visit.is_placed);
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
  std::vector<std::uint64_t> others;
  std::string name;
};
template <class Archive>
void fields(Archive& ar, JobItem& job) {
  ar(job.kind), ar(job.subject), ar(job.next);
  ar.list(job.others, [](auto& a, std::uint64_t& number) { a(number); });
  ar(job.name);
}

template <class Archive>
void fields(Archive& ar, TaskId& task, std::string& reason) {
  ar(task), ar(reason);
}

// Table-wide values that belong to no other item.
struct Loose {
  std::uint64_t last_turn = 0;
  Incarnation last_incarnation;
  SlotList finished;
  std::uint64_t last_fair_serial = 0;
};
template <class Archive>
void fields(Archive& ar, Loose& loose) {
  ar(loose.last_turn), ar(loose.last_incarnation);
  ar(loose.finished.first), ar(loose.finished.last), ar(loose.finished.size);
  ar(loose.last_fair_serial);
}

}  // namespace baton::center
