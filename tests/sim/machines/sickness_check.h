// SicknessCheck: makes one machine of a healthy cluster sick, and checks that work goes on.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "tests/sim/cluster/sim_faults.h"
#include "tests/sim/machines/sim_probe.h"

namespace baton::sim {

class SicknessCheck {
 public:
  // Runs the world until `done` holds. Returns false if `limit` passes first.
  using RunUntil = std::function<bool(const std::function<bool()>& done, Duration limit)>;

  SicknessCheck(SimWorld& world, const SimCenters& centers, const SimManagers& managers,
                SimFaults& faults, const std::vector<std::string>& addresses, RunUntil run_until);

  // Takes the place of the phase with random faults.
  void run();

 private:
  void on_lead(const std::string& line);
  bool await_health();
  void run_round();
  void work_for(Duration length);
  void wait_for(Duration length);

  SimWorld& world_;
  const SimCenters& centers_;
  const SimManagers& managers_;
  SimFaults& faults_;
  const RunUntil run_until_;
  ProbeJobs jobs_;
  std::vector<std::unique_ptr<SimProbe>> probes_;  // by machine
  std::set<std::uint64_t> led_shards_;
  // By shard, when its leader began a hand-over to even out the leads.
  std::map<std::uint64_t, SimTime> spread_at_;
  SimTime leads_stay_until_{0};
};

}  // namespace baton::sim
