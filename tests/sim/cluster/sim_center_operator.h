// The programs that deal with the centers themselves, through the managers like any client.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "client/admin.h"
#include "tests/sim/cluster/sim_centers.h"
#include "tests/sim/cluster/sim_client.h"

namespace baton::sim {

// Adds every center that is no member, two at a time. During the faults it also transfers the lead, and
// replaces centers: it removes one, gives it an empty disk, and so finds it missing again.
class SimCenterOperator final : public SimClient {
 public:
  SimCenterOperator(SimWorld& world, SimCenters& centers, std::vector<std::string> managers);
  ~SimCenterOperator() override { shut_down(); }

  // Gives a center that has lost its disk the old one, unless it is removed. The others may need its word.
  void find_lost_disk();
  // Returns true once it has seen all centers as voters that are up, after the healing.
  [[nodiscard]] bool finished() const { return finished_; }
  [[nodiscard]] const std::string& last_seen() const { return last_seen_; }

 private:
  void on_start() override { look(); }
  void on_gone() override {}
  void look();
  void look_later();
  void act(const client::Centers& listed);
  void add(const std::string& name);
  void transfer(const std::string& name);
  void remove();

  SimCenters& centers_;
  SimDaemon* leaving_ = nullptr;  // until its removal is confirmed
  std::uint64_t leaving_swaps_ = 0;
  std::optional<SimDisk> lost_disk_;  // of that one
  bool finished_ = false;
  std::string last_seen_;
};

// Asks one manager for the center's status again and again. No answer may come from a leader that had
// a successor when the question was asked.
class SimCenterPoller final : public SimClient {
 public:
  SimCenterPoller(SimWorld& world, const SimCenters& centers, std::string host,
                  std::string manager);
  ~SimCenterPoller() override { shut_down(); }

 private:
  void on_start() override;
  void on_gone() override {}

  const SimCenters& centers_;
};

}  // namespace baton::sim
