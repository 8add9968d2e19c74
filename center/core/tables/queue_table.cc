#include "center/core/tables/queue_table.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "common/base/check.h"

namespace baton::center {

namespace {

// The stride of a lane of weight 1. It is divisible by many weights and far from overflowing.
constexpr std::uint64_t kTurnStep = 1'000'000;

std::size_t memory_of(const Lane& lane) {
  std::size_t bytes = lane.shards.capacity() * sizeof(ReadyShard);
  for (const ReadyShard& entry : lane.shards) bytes += entry.offsets.memory_bytes();
  return bytes;
}

// Lists the lane on the shelves where it has tasks if it is in turn, and on no others.
void update_shelves(Level& level, Lane& lane, std::uint32_t fair_key) {
  std::array<bool, kAsksCount> wanted{};
  for (const ReadyShard& entry : lane.shards) {
    if (lane.in_turn && !entry.offsets.empty()) wanted[static_cast<std::size_t>(entry.asks)] = true;
  }
  for (std::size_t i = 0; i < kAsksCount; ++i) {
    if (wanted[i] && !lane.listed[i]) level.shelves[i].turns.insert(lane.turn(), fair_key);
    if (!wanted[i] && lane.listed[i]) level.shelves[i].turns.erase(lane.turn());
  }
  lane.listed = wanted;
}

// Counts and indexes tasks that were just added to the lane.
void shelve(Level& level, Lane& lane, std::uint32_t fair_key, Route route, TaskId first,
            std::uint64_t count) {
  lane.ready += count;
  level.ready += count;
  level.shelf(route.asks).ready += count;
  if (route.asks != Asks::kNothing)
    level.by_needs.add(route.needs, fair_key, lane.turn(), first, count);
  if (lane.in_turn) update_shelves(level, lane, fair_key);
}

}  // namespace

RunSet& Lane::in_shard(ShardId shard, Asks asks) {
  const auto at = std::partition_point(shards.begin(), shards.end(), [&](const ReadyShard& entry) {
    return entry.shard == shard ? entry.asks < asks : entry.shard < shard;
  });
  if (at != shards.end() && at->shard == shard && at->asks == asks) return at->offsets;
  return shards.insert(at, ReadyShard{shard, asks, {}})->offsets;
}

bool Lane::has_ready_in(ShardId shard) const {
  return std::ranges::any_of(shards, [shard](const ReadyShard& entry) {
    return entry.shard == shard && !entry.offsets.empty();
  });
}

bool Level::has_ready_in(ShardId shard) const {
  if (plain.has_ready_in(shard)) return true;
  for (auto at = fair.begin(); !at.done(); ++at) {
    if (at->second.has_ready_in(shard)) return true;
  }
  return false;
}

Level& Queue::level(std::uint32_t priority) {
  if (!levels.empty() && levels.front().priority == priority) return levels.front();
  const auto at = std::find_if(levels.begin(), levels.end(), [priority](const Level& level) {
    return level.priority <= priority;
  });
  if (at != levels.end() && at->priority == priority) return *at;
  Level level;
  level.priority = priority;
  return *levels.insert(at, std::move(level));
}

void Queue::add_ready(TaskId first, std::uint64_t count, std::uint32_t priority, Route route) {
  Level& in = level(priority);
  in.plain.in_shard(first.shard(), route.asks).push_back(first.offset().value(), count);
  shelve(in, in.plain, kNoSlot, route, first, count);
  ready += count;
  if (!in.fair.empty() && !in.plain.in_turn) enter_turns(in, in.plain, kNoSlot);
}

void Queue::put_back(TaskId task, std::uint32_t priority, Route route, std::uint32_t fair_key,
                     const FairKey* key) {
  Level& in = level(priority);
  if (fair_key != kNoSlot && in.fair.find(fair_key) == nullptr) {
    Lane lane;
    lane.serial = key->serial;
    // Start as if the lane had just had a turn, so that submitting tasks one by one gains nothing.
    lane.pass = in.pass + kTurnStep / key->weight;
    if (in.fair.empty() && in.plain.ready > 0) enter_turns(in, in.plain, kNoSlot);
    in.fair.insert(fair_key, std::move(lane));
  }
  Lane& lane = in.edit_lane(fair_key);
  BATON_CHECK(lane.in_shard(task.shard(), route.asks).insert(task.offset().value()));
  shelve(in, lane, fair_key, route, task, 1);
  ++ready;
  if (fair_key != kNoSlot) {
    update_turns(fair_key, *key);
  } else if (!in.fair.empty() && !lane.in_turn) {
    enter_turns(in, lane, kNoSlot);
  }
}

void Queue::take(TaskId task, std::uint32_t priority, Route route, std::uint32_t fair_key) {
  Level& in = level(priority);
  Lane& lane = in.edit_lane(fair_key);
  BATON_CHECK(lane.in_shard(task.shard(), route.asks).erase(task.offset().value()));
  --lane.ready;
  --in.ready;
  --ready;
  --in.shelf(route.asks).ready;
  if (route.asks != Asks::kNothing) in.by_needs.remove(route.needs, fair_key, task);
  if (lane.in_turn) update_shelves(in, lane, fair_key);
  if (lane.ready > 0) return;
  leave_turns(in, lane);
  // An empty lane keeps no state. put_back() assigns a new pass when it gets a task again.
  if (fair_key != kNoSlot) in.fair.erase(fair_key);
  if (!in.fair.empty()) return;
  leave_turns(in, in.plain);
  in.pass = 0;
  in.plain.pass = 0;
}

void Queue::update_turns(std::uint32_t fair_key, const FairKey& key) {
  const bool may = is_open_to(key);
  for (Level& in : levels) {
    Lane* lane = in.fair.edit(fair_key);
    if (lane == nullptr || lane->in_turn == may) continue;
    if (may) {
      enter_turns(in, *lane, fair_key);
    } else {
      leave_turns(in, *lane);
    }
  }
}

void Queue::enter_turns(Level& in, Lane& lane, std::uint32_t fair_key) {
  lane.pass = std::max(lane.pass, in.pass);
  lane.in_turn = true;
  update_shelves(in, lane, fair_key);
}

void Queue::restore_lane(Level& in, std::uint32_t fair_key, Overtakings overtaken,
                         std::uint64_t pass, bool in_turn) {
  Lane& lane = in.edit_lane(fair_key);
  leave_turns(in, lane);
  lane.overtaken = overtaken;
  lane.pass = pass;  // may be below the level's pass if the lane was skipped
  in.by_needs.relist_all(fair_key, lane.turn());
  lane.in_turn = in_turn && lane.ready > 0 && !in.fair.empty();
  update_shelves(in, lane, fair_key);
}

void Queue::leave_turns(Level& in, Lane& lane) {
  if (!std::exchange(lane.in_turn, false)) return;
  update_shelves(in, lane, kNoSlot);
}

void Queue::had_turn(Level& in, std::uint32_t fair_key, std::uint32_t weight, bool catches_up) {
  if (in.fair.empty()) return;
  Lane& lane = in.edit_lane(fair_key);
  in.pass = catches_up ? lane.pass : std::max(lane.pass, in.pass);
  const bool was_in = lane.in_turn;
  leave_turns(in, lane);
  lane.pass = in.pass + kTurnStep / weight;
  if (was_in) enter_turns(in, lane, fair_key);
}

QueueId QueueTable::intern(std::string_view name) {
  if (const QueueId known = find(name)) return known;
  if (ids_left() == 0) return {};
  Queue queue;
  queue.id = QueueId(static_cast<std::uint32_t>(queues_.size() + 1));
  queue.name = name;
  const QueueId id = queue.id;
  restore(std::move(queue));
  return id;
}

QueueId QueueTable::find(std::string_view name) const {
  const QueueId* id = by_name_.find(std::string(name));
  return id == nullptr ? QueueId() : *id;
}

const std::string& QueueTable::name(QueueId id) const {
  const Queue& queue = (*this)[id];
  return queue.stay == QueueStay::kGone ? *gone_names_.find(id) : queue.name;
}

void QueueTable::remove(QueueId id) {
  edit(id).stay = QueueStay::kLeaving;
  by_name_.erase(edit(id).name);
}

void QueueTable::drop(QueueId id) {
  gone_names_.insert(id, (*this)[id].name);
  queues_[id.value() - 1] = gone_;
}

Queue QueueTable::make_gone() {
  Queue queue;
  queue.stay = QueueStay::kGone;
  return queue;
}

void QueueTable::restore(Queue queue) {
  BATON_CHECK(queue.id.value() == queues_.size() + 1);
  const QueueId id = queue.id;
  const QueueStay stay = queue.stay;
  if (stay == QueueStay::kHere) by_name_.insert(queue.name, id);
  queues_.emplace_back(std::move(queue));
  if (stay == QueueStay::kGone) drop(id);
}

std::size_t QueueTable::memory_bytes() const {
  std::size_t bytes = queues_.capacity() * sizeof(Cow<Queue>) + by_name_.memory_bytes() +
                      gone_names_.memory_bytes();
  for (const auto& queue : queues_) {
    if (queue->stay == QueueStay::kGone) continue;
    // Visiting the series of all ordering keys would take too long.
    bytes += queue->blocked * TaskSeries::kTaskBytes;
    bytes += sizeof(Queue) + queue->levels.capacity() * sizeof(Level);
    for (const Level& level : queue->levels) {
      bytes += memory_of(level.plain) + level.fair.memory_bytes() + level.by_needs.memory_bytes();
      for (const Shelf& shelf : level.shelves) bytes += shelf.turns.memory_bytes();
      for (auto at = level.fair.begin(); !at.done(); ++at) bytes += memory_of(at->second);
    }
  }
  return bytes;
}

}  // namespace baton::center
