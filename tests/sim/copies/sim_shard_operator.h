// SimShardOperator: an operator who asks for three copies, and replaces managers that have lost their disks.
#pragma once

#include <string>
#include <vector>

#include "client/admin.h"
#include "tests/sim/cluster/sim_client.h"
#include "tests/sim/copies/sim_managers.h"

namespace baton::sim {

class SimShardOperator final : public SimClient {
 public:
  SimShardOperator(SimWorld& world, SimManagers& machines, std::vector<std::string> managers);
  ~SimShardOperator() override { shut_down(); }

  // Returns true once it has seen all shards ok, after the healing.
  [[nodiscard]] bool finished() const { return finished_; }
  // Returns true while a shard may wait for its --trust-tail.
  [[nodiscard]] bool is_needed() const { return lost_a_disk_; }
  [[nodiscard]] const std::string& last_seen() const { return last_seen_; }

 private:
  void on_start() override { look(); }
  void on_gone() override {}
  void look();
  void look_later();
  void grow();
  void lose_disk();
  void remove();
  void judge(const client::Shards& shards);
  void note_stuck();

  SimManagers& machines_;
  bool grown_;
  SimDaemon* leaving_ = nullptr;  // until its removal is confirmed
  bool lost_a_disk_ = false;      // until all shards are served after the healing
  int stuck_ = 0;                 // turns after the healing in which a shard had no majority
  ShardId highest_sealed_;
  bool finished_ = false;
  std::string last_seen_;
};

}  // namespace baton::sim
