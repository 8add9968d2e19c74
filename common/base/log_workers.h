// LogWorkers: the threads that a node keeps for appending to its log, so that a commit never queues
// behind reads, collection, the archive or a snapshot.
#pragma once

#include <array>

#include "common/base/loop.h"

namespace baton {

// The node's ordinary Worker stands in for one that is null.
struct LogWorkers {
  Worker* commits = nullptr;  // writes and syncs batches, and nothing else
  Worker* upkeep = nullptr;   // prepares log segments, and records the closed ones
  // The commits of a manager's copies of others' shards, so that their syncs overlap.
  std::array<Worker*, 3> copies{};
};

}  // namespace baton
