// Decides where copies are wanted: three of each shard, spread evenly over the managers.
#pragma once

#include <vector>

#include "center/core/command.h"
#include "center/service/shards/shard_states.h"

namespace baton::center {

// Returns the copies that are missing. If there are none and all shards are ok, it may move one.
std::vector<PlaceCopy> plan_copies(const std::vector<ShardState>& shards, const Holders& holders);

}  // namespace baton::center
