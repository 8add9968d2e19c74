// Turns the items read from a snapshot into complete tables, and checks their consistency.
#pragma once

#include <cstdint>
#include <map>
#include <string_view>
#include <vector>

#include "center/core/snapshot/snapshot_fields.h"
#include "center/core/tables/tables.h"
#include "common/base/status.h"

namespace baton::center {

// The contents of a snapshot before the indexes are rebuilt.
struct SnapshotItems {
  // A queue's stored counts, to compare with a recount, and its lanes, to restore after its tasks.
  struct Said {
    std::uint64_t ready = 0;
    std::uint64_t delayed = 0;
    std::uint64_t blocked = 0;
    std::uint64_t pending = 0;
    std::vector<LaneItem> plain;  // the lane without a fairness key, by priority
  };

  Tables tables;
  Loose loose;
  std::vector<Producer> producers;                       // by id, with their numbers
  std::vector<Said> said;                                // by queue
  std::map<std::uint32_t, std::vector<LaneItem>> lanes;  // by slot of the fairness key
};

// Returns a data_loss error for pages that are intact but contradict each other.
Status inconsistent_snapshot(std::string_view what);

// Rebuilds the derived state: ready sets, rings, heaps and indexes. Fails with data_loss if a
// reference dangles or a count differs from the stored one.
Result<Tables> link_snapshot(SnapshotItems items);

}  // namespace baton::center
