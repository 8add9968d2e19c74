// CopyCheck: reads the records that the ledger still needs from all copies of their shard.
//
// A run fails if two copies ever hold different bytes for one, or if a copy that has come so far lacks it.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "manager/storage/log_store.h"
#include "tests/sim/copies/sim_managers.h"

namespace baton::manager {
struct StretchPart;
}  // namespace baton::manager

namespace baton::sim {

class CopyCheck {
 public:
  CopyCheck(SimWorld& world, const SimCenters& centers, const SimManagers& managers);

  // From now on it compares a few records of each shard about twice a second, until the healing.
  void start();
  // REQUIRES: the copies are level.
  void compare_all();
  // Returns true once all reads of compare_all() have ended.
  [[nodiscard]] bool finished() const { return reading_ == 0; }

 private:
  struct Record {
    ShardId shard;
    Offset offset{};
    std::optional<manager::ResultRecordId> result{};
  };
  using Records = std::map<std::string, Record>;  // by their keys as survivors

  void compare(bool all);
  void compare_dedup_records();
  [[nodiscard]] Records live_records(ShardId shard) const;
  [[nodiscard]] bool is_live(const Record& record) const;
  void read(const SimDaemon& manager, ShardId shard, Records records, bool all);
  void judge(const SimDaemon& manager, Records asked, const manager::StretchPart& found, bool all);
  void fail(const char* what, const SimDaemon& manager, const Record& record);

  SimWorld& world_;
  const SimCenters& centers_;
  const SimManagers& managers_;
  Random random_;
  std::map<std::string, std::size_t> hashes_;  // by key
  std::uint64_t reading_ = 0;
  bool failed_ = false;
};

}  // namespace baton::sim
