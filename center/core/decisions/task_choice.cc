#include "center/core/decisions/task_choice.h"

#include <vector>

namespace baton::center {
namespace {

constexpr std::uint32_t kOvertakenMax = 1024;

// With a longer backlog, long runs and tasks at the consumer's own manager matter more than the order.
bool keeps_exact_order(const Tables& tables, const Queue& queue) {
  constexpr std::uint64_t kExactOrderBelow = 10'000;
  return tables.counters.rules >= Rules::k7 && queue.ready < kExactOrderBelow;
}

// A part of a reach is the number of some needs, or one of these.
constexpr std::uint32_t kBarePart = NeedsTable::kNone;
constexpr std::uint32_t kTypedPart = kNoSlot;

// A task that may be granted, with its rank in the lane.
struct Candidate {
  std::uint64_t order = 0;
  TaskId task;
  std::uint32_t part = kBarePart;

  friend bool operator<(const Candidate& a, const Candidate& b) {
    return std::pair(a.order, a.task) < std::pair(b.order, b.task);
  }
};

// Visits the levels with tasks within reach, highest priority first, until `visit` returns true. A
// level that has been passed over often enough goes before all others (ageing).
template <class Visit>
void each_level(Queue& queue, const Reach& reach, Visit&& visit) {
  const Level* top = nullptr;
  Level* aged = nullptr;
  for (Level& level : queue.levels) {
    if (level.ready == 0 || !reach.has_task_in(level)) continue;
    if (top == nullptr) {
      top = &level;
      continue;
    }
    const std::uint64_t patience =
        std::uint64_t{queue.settings.ageing} * (top->priority - level.priority);
    if (queue.settings.ageing > 0 && level.passed >= patience) {
      aged = &level;
      break;
    }
  }
  if (aged != nullptr && visit(*aged)) return;
  for (Level& level : queue.levels) {
    if (level.ready > 0 && &level != aged && visit(level)) return;
  }
}

// Finds the first lane of a level that has a task to offer, and its oldest such tasks. Each part of
// the reach offers the tasks of its own first lane, and the earliest lane wins.
struct LaneSearch {
  const Tables& tables;
  bool is_exact = false;                            // There is then no `local` task.
  std::uint32_t manager = MemberTable::kNoManager;  // if set, its bars apply and `local` is found
  const RingTasks::Skipped* skipped = nullptr;

  std::uint32_t fair_key = kNoSlot;
  LaneTurn turn{};
  std::optional<Candidate> oldest{};
  std::optional<Candidate> local{};

  bool search(Level& level, const Reach& reach) {
    if (reach.bare) search_shelf(level, Asks::kNothing, kBarePart);
    if (reach.typed) search_shelf(level, Asks::kType, kTypedPart);
    for (const std::uint32_t needs : reach.needs) search_index(level, needs);
    return oldest.has_value();
  }

 private:
  [[nodiscard]] bool is_too_late(LaneTurn other) const { return oldest && turn < other; }

  void search_shelf(const Level& level, Asks asks, std::uint32_t part) {
    const Shelf& shelf = level.shelf(asks);
    if (shelf.ready == 0) return;
    const auto look_at = [&](std::uint32_t key) {
      const Lane& lane = level.lane(key);
      for (const ReadyShard& ready : lane.shards) {
        if (ready.asks == asks && !ready.offsets.empty())
          consider(TaskId(ready.shard, Offset(ready.offsets.front())), part, key, lane);
      }
    };
    if (level.fair.empty()) return look_at(kNoSlot);
    for (auto at = shelf.turns.begin(); !at.done() && !is_too_late(at->first); ++at)
      look_at(at->second);
  }

  void search_index(Level& level, std::uint32_t needs) {
    NeedsIndex& index = level.by_needs;
    const auto look_at = [&](std::uint32_t key, const Lane& lane) {
      for (TaskId task = index.head(needs, key); task; task = index.head(needs, key, task.shard()))
        consider(task, needs, key, lane);
    };
    if (!is_too_late(level.plain.turn())) look_at(kNoSlot, level.plain);
    auto at = index.turns().lower_bound({needs, LaneTurn()});
    while (!at.done() && at->first.first == needs && !is_too_late(at->first.second)) {
      const LaneTurn listed = at->first.second;
      const Lane& lane = level.lane(at->second);
      if (lane.turn() == listed) {
        if (lane.in_turn) look_at(at->second, lane);
        ++at;
      } else {
        index.relist(needs, at->second, lane.turn());
        at = index.turns().lower_bound({needs, listed});
      }
    }
  }

  // REQUIRES: the lane is not too late.
  void consider(TaskId task, std::uint32_t part, std::uint32_t key, const Lane& lane) {
    const Shard& shard = tables.members.shard(task.shard());
    if (!tables.members.is_available(shard) || tables.bars.is_barred(manager, shard.id)) return;
    if (skipped != nullptr && skipped->contains({part, shard.id})) return;
    if (key != fair_key) oldest = local = std::nullopt;
    fair_key = key;
    turn = lane.turn();
    const Candidate head{
        is_exact ? shard.tasks.exact_order(task.offset()) : shard.tasks.order(task.offset()), task,
        part};
    if (!oldest || head < *oldest) oldest = head;
    if (!is_exact && shard.server() == manager && (!local || head < *local)) local = head;
  }
};

}  // namespace

std::optional<TaskId> choose_task(Tables& tables, QueueId id, const Session& session) {
  Queue& queue = tables.queues.edit(id);
  const Reach reach = reach_of(tables, queue, session);
  LaneSearch found{
      .tables = tables, .is_exact = keeps_exact_order(tables, queue), .manager = session.manager};
  Lane* lane = nullptr;
  each_level(queue, reach, [&](Level& level) {
    if (found.search(level, reach)) lane = &level.edit_lane(found.fair_key);
    return lane != nullptr;
  });
  if (lane == nullptr || !found.oldest) return std::nullopt;
  const TaskId oldest = found.oldest->task;
  Overtakings& owed = lane->overtaken;
  // Repaying one at a time would alternate between two shards, and so break every run.
  if (owed.count >= kOvertakenMax && tables.counters.rules >= Rules::k5) owed.repaying = true;
  if (found.local && found.local->task != oldest && owed.count < kOvertakenMax && !owed.repaying) {
    ++owed.count;
    return found.local->task;
  }
  if (owed.count > 0) --owed.count;
  if (owed.count == 0) owed.repaying = false;
  return oldest;
}

RingTasks::RingTasks(Tables& tables, QueueId queue)
    : tables_(tables),
      queue_(queue),
      at_start_(reach_of_ring(tables, tables.queues[queue])),
      reach_(at_start_) {}

std::optional<TaskId> RingTasks::next() {
  LaneSearch found{.tables = tables_,
                   .is_exact = keeps_exact_order(tables_, tables_.queues[queue_]),
                   .skipped = &skipped_};
  each_level(tables_.queues.edit(queue_), at_start_,
             [&](Level& level) { return found.search(level, reach_); });
  if (!found.oldest) return std::nullopt;
  last_ = found.oldest->task;
  last_part_ = found.oldest->part;
  return last_;
}

void RingTasks::skip() {
  const Queue& queue = tables_.queues[queue_];
  skipped_.emplace(last_part_, last_.shard());
  if (last_part_ == kTypedPart || last_part_ == kBarePart) {
    // No plain consumer took it, so the agents that such a consumer had covered matter now.
    reach_ = reach_of_ring(tables_, queue, true);
    return;
  }
  // If nobody serves these needs any more, drop them, or the search would walk all their lanes.
  const Needs& needs = tables_.titles.needs()[last_part_];
  for (std::uint32_t slot = queue.ring_first; slot != kNoSlot; slot = tables_.lines[slot].after) {
    if (can_serve(tables_, tables_.sessions[tables_.lines[slot].session], needs)) return;
  }
  std::erase(reach_.needs, last_part_);
}

}  // namespace baton::center
