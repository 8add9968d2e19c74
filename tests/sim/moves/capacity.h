// Fills a simulated cluster with waiting tasks, to see how much it holds and how evenly.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "tests/sim/cluster/sim_run.h"

namespace baton::sim {

struct CapacitySetup {
  std::size_t first_managers = 3;  // The others start once these are full.
  std::size_t managers = 3;
  std::uint64_t room_bytes = 0;  // of each disk, above its reserve
};

struct Capacity {
  std::uint64_t bytes = 0;  // of the confirmed payloads
  double of_ideal = 0;      // The ideal is all room, divided by the number of copies.
  double emptiest = 0;      // the share of its room that a manager has used
  double fullest = 0;
  std::uint64_t moves = 0;
  std::vector<std::string> violations;
};

// Every producer is given only the first manager.
Capacity measure_capacity(std::uint64_t seed, CapacitySetup setup, const SimRunOptions& options);

}  // namespace baton::sim
