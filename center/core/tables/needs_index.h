// NeedsIndex: the ready tasks of one level that have a type or labels, sorted by their needs. With
// it an agent finds its next task without passing the tasks or lanes that it cannot serve.
//
// A lane is named by the slot of its fairness key, or kNoSlot (queue_table.h).
#pragma once

#include <compare>
#include <cstdint>
#include <utility>

#include "center/core/tables/slot_table.h"
#include "common/base/containers/paged_map.h"
#include "common/base/ids.h"

namespace baton::center {

// A lane's pass and serial. The lane with the lowest is served next.
using LaneTurn = std::pair<std::uint64_t, std::uint64_t>;

class NeedsIndex {
 public:
  // Adds `count` consecutive tasks. `turn` is that of the lane.
  void add(std::uint32_t needs, std::uint32_t lane, LaneTurn turn, TaskId first,
           std::uint64_t count);
  // REQUIRES: the task was added with these needs and this lane.
  void remove(std::uint32_t needs, std::uint32_t lane, TaskId task);

  // Returns the lowest number from `needs` on that a task here has, or kNoSlot.
  [[nodiscard]] std::uint32_t next_needs(std::uint32_t needs) const;
  [[nodiscard]] bool has(std::uint32_t needs) const { return next_needs(needs) == needs; }
  // Returns the lane's oldest task with these needs in the first shard after `after` that has one,
  // or no task.
  [[nodiscard]] TaskId head(std::uint32_t needs, std::uint32_t lane, ShardId after = {}) const;

  // Maps needs and turn to each lane with a fairness key and such a task. A grant does not update
  // this, because a lane can have very many needs. A listed turn may therefore be too early, and
  // whoever finds that out calls relist().
  using Turns = PagedMap<std::pair<std::uint32_t, LaneTurn>, std::uint32_t>;
  [[nodiscard]] const Turns& turns() const { return turns_; }
  void relist(std::uint32_t needs, std::uint32_t lane, LaneTurn turn);
  // Relists the lane for all its needs. Call it if its turn has become earlier.
  void relist_all(std::uint32_t lane, LaneTurn turn);

  [[nodiscard]] std::size_t memory_bytes() const {
    return runs_.memory_bytes() + turns_.memory_bytes() + listed_.memory_bytes();
  }

 private:
  // A block has one bit for each of so many consecutive task ids. Full blocks join into runs.
  static constexpr std::uint64_t kBlockTasks = 64;
  static constexpr std::uint64_t kFull = UINT64_MAX;
  // Runs are sorted by their last block, so that taking the first one leaves the key alone.
  struct RunEnd {
    std::uint32_t needs = 0;
    std::uint32_t lane = 0;
    std::uint64_t last = 0;
    friend auto operator<=>(const RunEnd&, const RunEnd&) = default;
  };
  struct Run {
    std::uint64_t first = 0;
    std::uint64_t bits = 0;  // of each block; never 0
  };

  PagedMap<RunEnd, Run> runs_;
  Turns turns_;
  PagedMap<std::pair<std::uint32_t, std::uint32_t>, LaneTurn> listed_;  // by lane and needs
};

}  // namespace baton::center
