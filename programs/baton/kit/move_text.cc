#include "programs/baton/kit/move_text.h"

#include <algorithm>
#include <array>
#include <cmath>

namespace baton::commands {

std::string approximate_size(std::uint64_t bytes) {
  constexpr std::array kUnits{"B", "KiB", "MiB", "GiB", "TiB"};
  auto size = static_cast<double>(bytes);
  std::size_t unit = 0;
  for (; size >= 1024 && unit + 1 < kUnits.size(); ++unit) size /= 1024;
  const auto tenths = std::llround(size * 10);
  return std::to_string(tenths / 10) + (tenths % 10 == 0 ? "" : "." + std::to_string(tenths % 10)) +
         kUnits.at(unit);
}

std::string move_text(const client::ShardInfo& shard) {
  const std::string& from = shard.moving_from;
  if (shard.moving_to.empty()) return from.empty() ? "" : "leaving " + from;
  std::string text = (from.empty() ? "copying" : "moving from " + from) + " to " + shard.moving_to;
  const auto target = std::ranges::find(shard.copies, shard.moving_to, &client::CopyInfo::manager);
  if (target == shard.copies.end() || shard.bytes == 0) return text;
  // Sizes are estimates, and the copy is not complete before it votes.
  const auto percent = std::min<std::uint64_t>(99, 100 * target->bytes / shard.bytes);
  return text + " (" + std::to_string(percent) + "%)";
}

}  // namespace baton::commands
