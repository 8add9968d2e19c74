// How many shards are in which condition, for the center's status and its metrics.
#pragma once

#include <array>
#include <cstddef>

namespace baton::center {

struct ShardCounts {
  std::array<std::size_t, 3> by_state{};  // by v1::ShardState
  std::size_t moving = 0;
  std::size_t sharing_zone = 0;
};

}  // namespace baton::center
