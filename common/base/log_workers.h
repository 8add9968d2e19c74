// LogWorkers: the threads that a node keeps for appending to its log, so that a commit never queues
// behind reads, collection, the archive or a snapshot.
#pragma once

#include "common/base/loop.h"

namespace baton {

// The node's ordinary Worker stands in for one that is null.
struct LogWorkers {
  Worker* commits = nullptr;  // writes and syncs batches, and nothing else
  Worker* upkeep = nullptr;   // prepares log segments, and records the closed ones
};

}  // namespace baton
