// Describes the sizes and moves of shards for people.
#pragma once

#include <cstdint>
#include <string>

#include "client/admin_values.h"

namespace baton::commands {

// Returns a size with at most one decimal: "512B", "1.5GiB".
std::string approximate_size(std::uint64_t bytes);

// Returns "moving from m1 to m4 (40%)", "copying to m4 (40%)", "leaving m1", or "" for a shard at rest.
std::string move_text(const client::ShardInfo& shard);

}  // namespace baton::commands
