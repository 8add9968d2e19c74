// What must hold of several centers at the end of a run.
#pragma once

#include <vector>

#include "tests/sim/cluster/sim_daemon.h"

namespace baton::sim {

// Returns true if all run, lead or follow, and have applied the same number of entries.
bool replicas_are_level(const std::vector<SimDaemon*>& centers);
// Fails the run unless their ledgers have the same contents, their archives agree wherever they
// overlap, and each archive passes the audit. REQUIRES: replicas_are_level().
void compare_replicas(SimWorld& world, const std::vector<SimDaemon*>& centers);

}  // namespace baton::sim
