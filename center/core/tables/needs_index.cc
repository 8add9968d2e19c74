#include "center/core/tables/needs_index.h"

#include <algorithm>
#include <bit>

#include "common/base/check.h"

namespace baton::center {

void NeedsIndex::add(std::uint32_t needs, std::uint32_t lane, LaneTurn turn, TaskId first,
                     std::uint64_t count) {
  for (std::uint64_t at = first.value(), end = at + count; at < end;) {
    const std::uint64_t tasks = std::min(end - at, kBlockTasks - at % kBlockTasks);
    const std::uint64_t block = at / kBlockTasks;
    Run& run = runs_[{needs, lane, block}];
    run = {block, run.bits | kFull >> (kBlockTasks - tasks) << at % kBlockTasks};
    const Run* before = run.bits == kFull ? runs_.find({needs, lane, block - 1}) : nullptr;
    if (before != nullptr && before->bits == kFull) {
      run.first = before->first;
      runs_.erase({needs, lane, block - 1});
    }
    at += tasks;
  }
  if (lane == kNoSlot || listed_.find({lane, needs}) != nullptr) return;
  listed_.insert({lane, needs}, turn);
  turns_.insert({needs, turn}, lane);
}

void NeedsIndex::remove(std::uint32_t needs, std::uint32_t lane, TaskId task) {
  const std::uint64_t block = task.value() / kBlockTasks;
  const std::uint64_t bit = std::uint64_t{1} << task.value() % kBlockTasks;
  const auto found = runs_.lower_bound({needs, lane, block});
  BATON_CHECK(!found.done());
  const auto [end, run] = *found;
  BATON_CHECK(end.needs == needs && end.lane == lane && run.first <= block &&
              (run.bits & bit) != 0);
  if (block < end.last) runs_.edit(end)->first = block + 1;
  if (run.first < block) runs_.insert({needs, lane, block - 1}, run);
  if (run.bits != bit) {
    runs_[{needs, lane, block}] = {block, run.bits & ~bit};
    return;
  }
  runs_.erase(end);
  if (lane == kNoSlot || head(needs, lane)) return;
  turns_.erase({needs, *listed_.find({lane, needs})});
  listed_.erase({lane, needs});
}

std::uint32_t NeedsIndex::next_needs(std::uint32_t needs) const {
  const auto at = runs_.lower_bound({needs, 0, 0});
  return at.done() ? kNoSlot : at->first.needs;
}

TaskId NeedsIndex::head(std::uint32_t needs, std::uint32_t lane, ShardId after) const {
  if (after.value() == kShardIdMax) return {};
  const auto at =
      runs_.lower_bound({needs, lane, TaskId(after.next(), Offset(1)).value() / kBlockTasks});
  if (at.done() || at->first.needs != needs || at->first.lane != lane) return {};
  return TaskId(at->second.first * kBlockTasks +
                static_cast<unsigned>(std::countr_zero(at->second.bits)));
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
