// MoveCheck: follows the copies in the ledger, and fails a run whose moves break a promise.
//
// M1: a voter leaves a shard only when as many copies stay as the shard had.
// M2: without faults, no move begins while another could go on.
// M3: the cluster comes to rest, in the state that unrest() asks for.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "center/core/views.h"
#include "tests/sim/copies/sim_managers.h"

namespace baton::sim {

class MoveCheck {
 public:
  MoveCheck(SimWorld& world, const SimCenters& centers, const SimManagers& machines)
      : world_(world), centers_(centers), machines_(machines) {}

  // Call it after every event.
  void look_after();
  // Returns what the cluster still has to do, or "". The manager `absent` is down, and must hold no copy.
  [[nodiscard]] std::string unrest(const SimDaemon* absent = nullptr) const;
  // Returns true if a shard has no majority, because one voter is `absent` and another is doubtful.
  [[nodiscard]] bool waits_for_trust(const SimDaemon& absent) const;
  // Returns when a shard last got other copies or another leader.
  [[nodiscard]] SimTime changed_at() const { return changed_at_; }
  [[nodiscard]] std::uint64_t moves() const { return moves_; }
  // Returns the machine of the manager whose own shards have the most waiting tasks.
  [[nodiscard]] SimDaemon& busiest() const;

 private:
  using Shard = center::PlacedShard;

  [[nodiscard]] SimDaemon& machine_of(StoreId store) const;
  [[nodiscard]] std::string describe(const Shard& shard) const;
  void compare(const Shard& before, const Shard& now);
  void on_move_began(const Shard& shard, StoreId from);
  void on_voter_left(const Shard& before, const Shard& now);
  [[nodiscard]] bool could_go_on(const Shard& shard) const;
  [[nodiscard]] bool may_be_filled(ShardId shard, const center::Copy& copy) const;
  [[nodiscard]] std::string unrest_of(const center::ManagerView& manager) const;
  [[nodiscard]] std::string unrest_of(const Shard& shard, const SimDaemon* absent) const;

  SimWorld& world_;
  const SimCenters& centers_;
  const SimManagers& machines_;
  // The ledger as last seen:
  Lsn index_;
  std::size_t replicas_ = 1;
  std::map<StoreId, center::ManagerView> managers_;
  std::map<ShardId, Shard> shards_;
  // The life that its manager had when a copy was first listed.
  std::map<std::pair<ShardId, std::uint64_t>, std::uint64_t> listed_in_;
  std::map<ShardId, std::size_t> replicas_at_move_;  // when its last move began
  std::map<StoreId, SimTime> unfit_at_;              // when the manager was last down or full
  SimTime changed_at_{0};
  std::uint64_t moves_ = 0;
};

}  // namespace baton::sim
