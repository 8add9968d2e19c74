#include "manager/service/search/search_cursor.h"

#include <algorithm>
#include <cstddef>
#include <initializer_list>
#include <optional>

#include "common/base/generations.h"
#include "common/base/text/plain_text.h"

namespace baton::manager {
namespace {

constexpr std::size_t kCursorShardsMax = 2048;
// No sum of such counts overflows, nor does a time that is increased.
constexpr std::uint64_t kCursorNumberMax = std::uint64_t{1} << 56;

// The text has groups of numbers, such as 12.40.0-1.29.28.0.0.0.0, and so needs no escaping in a URL.
std::string cursor_group(std::initializer_list<std::uint64_t> numbers) {
  std::string text;
  for (const std::uint64_t number : numbers)
    text += (text.empty() ? "" : ".") + std::to_string(number);
  return text;
}

// A time that the text cannot hold counts as unknown.
std::uint64_t cursor_time(WallTime time) {
  const auto ms = static_cast<std::uint64_t>(time.ms);
  return ms <= kCursorNumberMax ? ms : 0;
}

}  // namespace

Result<SearchCursor> SearchCursor::parse(std::string_view text) {
  bool sound = !text.ends_with('-');
  std::string_view group = take_until(text, '-');
  const auto number = [&](std::uint64_t max) {
    const std::optional<std::uint64_t> read = parse_integer<std::uint64_t>(take_until(group, '.'));
    sound &= read && *read <= max;
    return sound ? read.value_or(0) : 0;
  };
  const auto time = [&] { return WallTime{static_cast<std::int64_t>(number(kCursorNumberMax))}; };
  SearchCursor cursor{number(kCursorNumberMax), number(kCursorNumberMax), time(), {}};
  while (sound && group.empty() && !text.empty()) {
    group = take_until(text, '-');
    const ShardId previous = cursor.shards.empty() ? ShardId() : cursor.shards.back().shard;
    ShardPosition& at = cursor.shards.emplace_back(ShardPosition{
        ShardId(static_cast<std::uint32_t>(number(kShardIdMax))), Offset(number(kOffsetMax)),
        number(kOffsetMax), time(), static_cast<ShardPosition::Next>(number(2)),
        static_cast<std::uint32_t>(number(UINT8_MAX)), number(1) == 1});
    if (at.newest.ms == 0) at.newest = ShardPosition::kUnknown;
    sound &= at.shard > previous && !is_topic_shard(at.shard) && at.before != Offset() &&
             cursor.shards.size() <= kCursorShardsMax;
  }
  if (sound && group.empty() && !cursor.shards.empty()) return cursor;
  return Status(ErrorCode::kInvalidArgument, "the cursor is not valid for this list");
}

std::string SearchCursor::text() const {
  if (std::ranges::all_of(shards, &ShardPosition::is_done)) return "";
  std::string text = cursor_group({searched, total, cursor_time(oldest)});
  for (const ShardPosition& at : shards) {
    if (at.is_done() && !at.partial) continue;
    text +=
        '-' + cursor_group({at.shard.value(), at.before.value(), at.left, cursor_time(at.newest),
                            static_cast<std::uint64_t>(at.next), at.holder, at.partial ? 1U : 0U});
  }
  return text;
}

v1::SearchProgress SearchCursor::progress(WallTime created_after) const {
  v1::SearchProgress progress;
  progress.set_searched(searched);
  std::uint64_t left = 0;
  std::optional<WallTime> unread;  // the newest task that remains
  for (const ShardPosition& at : shards) {
    if (at.partial) progress.add_unreachable_shard(at.shard.value());
    if (at.is_done()) continue;
    left += at.left;
    unread = std::max(unread.value_or(at.newest), at.newest);
  }
  const std::uint64_t share =
      100 * (total - std::min(left, total)) / std::max<std::uint64_t>(total, 1);
  progress.set_percent(unread ? std::min(static_cast<std::uint32_t>(share), 99U) : 100);
  if (searched == 0 || unread == ShardPosition::kUnknown) return progress;
  progress.set_back_to_wall_ms(std::max(unread ? unread->ms + 1 : oldest.ms, created_after.ms));
  return progress;
}

}  // namespace baton::manager
