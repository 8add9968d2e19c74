#include "manager/storage/deleted_ranges.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace baton::manager {
namespace {

// A compaction also rewrites the rest of the two tables in which its range begins and ends.
constexpr std::uint64_t kEdgeBytes = std::uint64_t{16} << 20;
// Limits the size of one compaction, so that shutdown never waits long for it.
constexpr std::uint64_t kJoinedBytesMax = std::uint64_t{64} << 20;
constexpr std::uint64_t kDeletedBytesLeast = std::uint64_t{128} << 10;

}  // namespace

void DeletedRanges::add(std::string from, std::string to, std::uint64_t bytes) {
  if (bytes == 0) return;
  bytes_ += bytes;
  auto range = ranges_.try_emplace(std::move(from)).first;
  if (range->second.to < to) range->second.to = std::move(to);
  range->second.deleted += bytes;
  if (range != ranges_.begin()) {
    const auto before = std::prev(range);
    if (join_next(before)) range = before;
  }
  join_next(range);
  range->second.rewritten = std::min(
      store_.table_bytes(range->first, range->second.to) + kEdgeBytes, store_.table_bytes());
  pass_on(range, 4);
}

void DeletedRanges::pass_on_eagerly() {
  for (auto range = ranges_.begin(); range != ranges_.end();) range = pass_on(range, 16);
}

bool DeletedRanges::join_next(Ranges::iterator range) {
  const auto next = std::next(range);
  if (next == ranges_.end()) return false;
  const std::string to = std::max(range->second.to, next->second.to);
  const bool overlaps = next->first < range->second.to;
  if (!overlaps && (store_.table_bytes(range->second.to, next->first) > kEdgeBytes ||
                    store_.table_bytes(range->first, to) > kJoinedBytesMax))
    return false;
  range->second.to = to;
  range->second.deleted += next->second.deleted;
  ranges_.erase(next);
  return true;
}

DeletedRanges::Ranges::iterator DeletedRanges::pass_on(Ranges::iterator range,
                                                       std::uint64_t parts) {
  const auto& [to, deleted, rewritten] = range->second;
  if (deleted < kDeletedBytesLeast || deleted * parts < rewritten) return std::next(range);
  bytes_ -= deleted;
  reclaimer_.add(range->first, to, deleted);
  return ranges_.erase(range);
}

}  // namespace baton::manager
