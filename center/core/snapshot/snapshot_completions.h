// The completion ring in a snapshot, as runs of consecutive tokens and tasks.
//
//   item  the runs of one block of the ring | 0
//   run   count varint | token zigzag | shard varint | offset zigzag
//
// Token and offset are differences from the end of the item's previous run.
#pragma once

#include <cstddef>

#include "center/core/snapshot/snapshot_archive.h"
#include "center/core/tables/completion_ring.h"

namespace baton::center {

// Returns false, and writes nothing, if the block is empty.
bool write_completion_runs(SnapshotWriter& ar, const CompletionRing& ring, std::size_t block);
// Returns false if the item is malformed.
bool read_completion_runs(SnapshotReader& ar, CompletionRing& ring);

}  // namespace baton::center
