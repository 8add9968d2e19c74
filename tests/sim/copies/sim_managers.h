// SimManagers: the machines of a cluster's managers, and what the world knows of their copies.
//
// Three copies outlive the damage of one disk, so a disk is damaged or lost only while may_damage().
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "tests/sim/cluster/raft_watch.h"
#include "tests/sim/cluster/sim_centers.h"
#include "tests/sim/cluster/sim_daemon.h"

namespace baton::sim {

class SimManagers final : public SimGroups {
 public:
  SimManagers(SimWorld& world, const SimCenters& centers, BootOptions options);

  [[nodiscard]] const std::vector<SimDaemon*>& all() const { return all_; }
  // Makes a machine that is none of all().
  [[nodiscard]] std::unique_ptr<SimDaemon> make(const std::string& host);
  // Call it after every event.
  void look_after();

  // Returns true if all take tasks, and each shard has three voters, none of which is doubtful.
  [[nodiscard]] bool all_well() const;
  // Returns true if all copies of a shard have applied the same batches, and have written the records
  // of the stretches that those close. REQUIRES: all_well().
  [[nodiscard]] bool are_level() const;
  // The manager whose payloads are damaged. No other disk fails then, since damage is found only by chance.
  [[nodiscard]] const SimDaemon* damaged() const { return damaged_; }
  // Returns true if its disk may have damaged records. A damaged tail may lie in a closed stretch.
  [[nodiscard]] bool is_harmed(const SimDaemon& manager) const {
    return harmed_.contains(manager.host());
  }
  // Returns true if a transfer may have left a damaged record out of this copy, and the manager has
  // not yet had the time to fetch the record from the third copy.
  [[nodiscard]] bool may_have_gap(const SimDaemon& manager, ShardId shard) const {
    return repair_deadlines_.contains({manager.host(), shard});
  }

  [[nodiscard]] bool may_damage() const override {
    return damaged_ == nullptr && world_.scheduler.now() >= spared_until_ && all_well();
  }
  void spare_for(Duration length) { spared_until_ = world_.scheduler.now() + length; }
  // The next four REQUIRE: may_damage().
  bool damage_tail(SimDaemon& manager, Duration back_after) override;
  void damage_payload(SimDaemon& manager, Duration back_after);
  void put_back(SimDaemon& manager, const SimDisk& disk);
  // The manager gets an empty disk, and is kept down.
  void lose_disk(SimDaemon& manager);
  [[nodiscard]] bool has_doubts() const;
  // Starts all managers with doubtful copies again, with --trust-tail.
  void trust_tails();

 private:
  // What a manager has done in its present life.
  struct Seen {
    std::uint64_t life = 0;
    std::set<ShardId> owned;
    SimTime part_sent_at{0};
    std::uint64_t collected = 0;  // stretches, by then
  };

  Seen& seen(const SimDaemon& manager);
  void on_sent(const SimDaemon& manager, v1::FrameType type,
               const google::protobuf::MessageLite& message);
  void on_lead(const SimDaemon& manager, const std::string& line);
  void check_served();
  [[nodiscard]] bool all_connected() const;
  void update_repair_deadlines();

  SimWorld& world_;
  const SimCenters& centers_;
  const BootOptions options_;
  RaftWatch raft_;
  std::vector<std::unique_ptr<SimDaemon>> daemons_;
  std::vector<SimDaemon*> all_;
  std::map<std::string, Seen> seen_;
  std::set<std::string> harmed_;
  std::map<std::pair<std::string, ShardId>, SimTime> repair_deadlines_;  // by host and shard
  std::set<std::string> trusted_;                                        // for their next start
  const SimDaemon* damaged_ = nullptr;
  SimTime spared_until_{0};
  SimTime checked_at_{0};
  std::map<ShardId, SimTime> served_at_;
  bool stalled_ = false;
};

}  // namespace baton::sim
