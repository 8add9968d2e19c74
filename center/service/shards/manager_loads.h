// ManagerLoads: how full the managers are that can take copies, once all wanted copies are made.
//
// A copy weighs its bytes, plus a fixed amount for what it will come to hold. So small shards are spread by
// their number, and large ones by their size. A load is a manager's weight as a share of its capacity.
#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "center/service/shards/shard_states.h"

namespace baton::center {

class ManagerLoads {
 public:
  ManagerLoads(const std::vector<ShardState>& shards, const Holders& holders);

  [[nodiscard]] std::vector<StoreId> stores() const;
  [[nodiscard]] bool contains(StoreId store) const { return disks_.contains(store); }
  // The size at which an open shard is sealed, or 0 while some manager has not told of its disk.
  [[nodiscard]] std::uint64_t shard_bytes_max() const { return shard_bytes_max_; }

  // The rest REQUIRES: contains(store).
  void add(StoreId store, const ShardState& shard);
  [[nodiscard]] bool has_room(StoreId store, const ShardState& shard) const;
  [[nodiscard]] double load_with(StoreId store, const ShardState& shard) const;
  // The share of its capacity that its bytes take.
  [[nodiscard]] double fill(StoreId store) const;
  // Returns by how much the move makes the loads more even, or 0 if that is too little to be worth it.
  // Each such move lowers the sum of weight times load, so the moves come to an end.
  [[nodiscard]] double gain(const ShardState& shard, StoreId from, StoreId to) const;

 private:
  struct Disk {
    double capacity = 1;  // what its copies take, and its free room
    double bytes = 0;
    double weight = 0;
  };
  [[nodiscard]] double size_of(const ShardState& shard) const {
    return shard_bytes_max_ == 0 ? 0 : static_cast<double>(shard.bytes);
  }

  std::map<StoreId, Disk> disks_;
  double empty_weight_ = 1;
  std::uint64_t shard_bytes_max_ = 0;
};

}  // namespace baton::center
