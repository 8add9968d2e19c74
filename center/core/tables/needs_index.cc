#include "center/core/tables/needs_index.h"

#include "common/base/check.h"

namespace baton::center {

void NeedsIndex::add(std::uint32_t needs, std::uint32_t lane, LaneTurn turn, TaskId first,
                     std::uint64_t count) {
  const RunEnd end{needs, lane, first.value() + count - 1};
  const RunEnd before{needs, lane, first.value() - 1};
  const TaskId* joined = runs_.find(before);
  runs_.insert(end, joined == nullptr ? first : *joined);
  runs_.erase(before);
  if (lane == kNoSlot || listed_.find({lane, needs}) != nullptr) return;
  listed_.insert({lane, needs}, turn);
  turns_.insert({needs, turn}, lane);
}

void NeedsIndex::remove(std::uint32_t needs, std::uint32_t lane, TaskId task) {
  const auto run = runs_.lower_bound({needs, lane, task.value()});
  BATON_CHECK(!run.done());
  const RunEnd end = run->first;
  const TaskId first = run->second;
  BATON_CHECK(end.needs == needs && end.lane == lane && first <= task);
  if (end.last == task.value()) {
    runs_.erase(end);
  } else {
    *runs_.edit(end) = TaskId(task.value() + 1);
  }
  if (first < task) runs_.insert({needs, lane, task.value() - 1}, first);
  if (lane == kNoSlot || head(needs, lane)) return;
  turns_.erase({needs, *listed_.find({lane, needs})});
  listed_.erase({lane, needs});
}

std::uint32_t NeedsIndex::next_needs(std::uint32_t needs) const {
  const auto run = runs_.lower_bound({needs, 0, 0});
  return run.done() ? kNoSlot : run->first.needs;
}

TaskId NeedsIndex::head(std::uint32_t needs, std::uint32_t lane, ShardId after) const {
  if (after.value() == kShardIdMax) return {};
  const auto run = runs_.lower_bound({needs, lane, TaskId(after.next(), Offset(1)).value()});
  const bool found = !run.done() && run->first.needs == needs && run->first.lane == lane;
  return found ? run->second : TaskId();
}

void NeedsIndex::relist(std::uint32_t needs, std::uint32_t lane, LaneTurn turn) {
  turns_.erase({needs, std::exchange(*listed_.edit({lane, needs}), turn)});
  turns_.insert({needs, turn}, lane);
}

void NeedsIndex::relist_all(std::uint32_t lane, LaneTurn turn) {
  for (auto at = listed_.lower_bound({lane, 0}); !at.done() && at->first.first == lane;) {
    const std::uint32_t needs = at->first.second;
    relist(needs, lane, turn);
    at = listed_.lower_bound({lane, needs + 1});
  }
}

}  // namespace baton::center
