// Decides where copies are wanted: it fills shards up, and moves copies to repair, to drain, to separate
// zones and to balance. The rules are in docs/internals/copies.md, "Where the copies are".
#pragma once

#include <cstdint>
#include <vector>

#include "center/core/command.h"
#include "center/service/shards/shard_states.h"

namespace baton::center {

struct PlanRules {
  std::uint32_t replicas = kCopiesOfShard;
  Millis repair_after{0};  // 0 if repair is off
  // The cluster is at level 7, so owners' copies can move and moves can be undone.
  bool has_moves = true;
};

struct CopyPlan {
  std::vector<PlaceCopy> commands;
  const char* reason = "";  // for the log
};

// Returns the copies that are missing. If there are none, it may begin one move.
CopyPlan plan_copies(const std::vector<ShardState>& shards, const Holders& holders,
                     const PlanRules& rules = {});

// Returns an open shard that should be sealed while it is still small enough to move, or null.
const ShardState* find_oversized(const std::vector<ShardState>& shards, const Holders& holders);

}  // namespace baton::center
