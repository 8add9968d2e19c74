// One answer of the feed: the events of a stretch of entries that a reader wants, as runs.
#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "proto/events.pb.h"

#include "center/storage/feed_entry.h"

namespace baton::center {

// Behind event `n` of entry `index`.
struct FeedCursor {
  Lsn index;
  std::uint32_t n = 0;
  friend auto operator<=>(const FeedCursor&, const FeedCursor&) = default;
};

struct EventFilter {
  EventLabel label;  // a part that is empty lets everything pass
  TaskId task;
  std::optional<std::uint32_t> sample;  // at most so many are told, the others counted

  [[nodiscard]] bool passes_all() const {
    return label.queue.empty() && label.type.empty() && !task;
  }
  [[nodiscard]] bool passes(const EventLabel& other) const {
    return (label.queue.empty() || label.queue == other.queue) &&
           (label.type.empty() || label.type == other.type);
  }
};

// A page ends with the run that takes it over the bytes, and never has more events.
inline constexpr std::size_t kEventPageBytes = std::size_t{32} << 10;
inline constexpr std::uint32_t kEventPageEventsMax = 1024;

using ManagerOf = std::function<std::string(ShardId)>;

// Runs, counts and cursor for what is behind `after`. The work is bounded: the cursor may be short of
// the stretch's end, also with no event. A sample takes comings and goings first, and spreads what
// is left evenly over the events of tasks. REQUIRES: `after` is not before the stretch.
v1::Events make_event_page(const FeedStretch& stretch, FeedCursor after, const EventFilter& filter,
                           const ManagerOf& manager_of);

}  // namespace baton::center
