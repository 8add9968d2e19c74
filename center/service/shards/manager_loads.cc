#include "center/service/shards/manager_loads.h"

#include <algorithm>

namespace baton::center {
namespace {

// Both are fractions of the median capacity. With the smallest, one disk that something else has filled
// would have all shards cut into tiny pieces.
constexpr std::uint64_t kShardsPerDisk = 8;
constexpr std::uint64_t kEmptyCopiesPerDisk = 1024;
constexpr std::uint64_t kStretchesPerShardMin = 4;
// Sizes are estimates, and an open shard grows while it is copied.
constexpr double kRoomPerByte = 1.25;
// A difference of this share of a manager's bytes is taken for noise.
constexpr double kBytesTolerated = 0.05;

}  // namespace

ManagerLoads::ManagerLoads(const std::vector<ShardState>& shards, const Holders& holders) {
  bool knows_disks = true;
  for (const auto& [store, holder] : holders) {
    if (!holder.online || !holder.keeps_copies || holder.draining) continue;
    disks_[store] = {};
    knows_disks &= holder.storage != nullptr;
  }
  if (knows_disks && !disks_.empty()) {
    std::vector<std::uint64_t> capacities;
    capacities.reserve(disks_.size());
    std::uint64_t stretch = 1;
    for (auto& [store, disk] : disks_) {
      const v1::Storage& storage = *holders.at(store).storage;
      std::uint64_t capacity = storage.room_bytes();
      for (const v1::ShardSize& size : storage.size()) capacity += size.bytes();
      disk.capacity = std::max(1.0, static_cast<double>(capacity));
      capacities.push_back(capacity);
      stretch = std::max(stretch, storage.stretch_bytes());
    }
    std::ranges::sort(capacities);
    const std::uint64_t median = capacities[capacities.size() / 2];
    empty_weight_ = static_cast<double>(std::max(stretch, median / kEmptyCopiesPerDisk));
    shard_bytes_max_ = std::max(kStretchesPerShardMin * stretch, median / kShardsPerDisk);
  }
  for (const ShardState& shard : shards) {
    for (const CopyState& copy : shard.copies) {
      if (copy.copy.wanted && contains(copy.copy.store)) add(copy.copy.store, shard);
    }
  }
}

std::vector<StoreId> ManagerLoads::stores() const {
  std::vector<StoreId> stores;
  stores.reserve(disks_.size());
  for (const auto& [store, disk] : disks_) stores.push_back(store);
  return stores;
}

void ManagerLoads::add(StoreId store, const ShardState& shard) {
  disks_.at(store).bytes += size_of(shard);
  disks_.at(store).weight += empty_weight_ + size_of(shard);
}

bool ManagerLoads::has_room(StoreId store, const ShardState& shard) const {
  const Disk& disk = disks_.at(store);
  return disk.bytes + kRoomPerByte * size_of(shard) < disk.capacity;
}

double ManagerLoads::load_with(StoreId store, const ShardState& shard) const {
  const Disk& disk = disks_.at(store);
  return (disk.weight + empty_weight_ + size_of(shard)) / disk.capacity;
}

double ManagerLoads::fill(StoreId store) const {
  return disks_.at(store).bytes / disks_.at(store).capacity;
}

double ManagerLoads::gain(const ShardState& shard, StoreId from, StoreId to) const {
  const Disk& source = disks_.at(from);
  const double noise = empty_weight_ / 2 + kBytesTolerated * source.bytes;
  const double gap = (source.weight - noise) / source.capacity - load_with(to, shard);
  return std::max(0.0, gap) * (empty_weight_ + size_of(shard));
}

}  // namespace baton::center
