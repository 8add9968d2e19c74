// What must hold of several centers at the end of a run.
#pragma once

#include <string>
#include <vector>

#include "tests/sim/cluster/sim_boot.h"
#include "tests/sim/cluster/sim_world.h"
#include "tests/support/sim_disk.h"

namespace baton::sim {

struct SimReplica {
  const std::string& host;
  const center::CenterNode* center;  // null while it is down
  const SimDisk& disk;
};

// Returns true if all run, lead or follow, and have applied the same number of entries.
bool replicas_are_level(const std::vector<SimReplica>& centers);
// Fails the run unless their ledgers have the same contents, their archives agree wherever they
// overlap, and each archive passes the audit. REQUIRES: replicas_are_level().
void compare_replicas(SimWorld& world, const std::vector<SimReplica>& centers);

}  // namespace baton::sim
