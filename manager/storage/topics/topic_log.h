// A PayloadLog as the log of a topic: how it holds events and bounds, and how those are read.
//
// An event is stored as the task that a subscription makes of it, so it is checked, collected and
// repaired like one. The bounds are a result record without bytes, whose id says everything. So
// they are replicated with the log, and the stretch records have them in memory.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "manager/storage/payload_log.h"

namespace baton::manager {

// Both only rise.
struct TopicBounds {
  Offset first{1};            // Retention has dropped the events below.
  Offset tombstones_from{1};  // The tombstones below may be gone.

  friend bool operator==(const TopicBounds&, const TopicBounds&) = default;
};
// Returns the newest that the log has taken.
TopicBounds bounds_of(const PayloadLog& log);
ResultRecord record_of(ShardId shard, const TopicBounds& bounds);

TaskOptions event_options(const std::string& subject, const std::string& entity, bool deleted,
                          WallTime time);

struct StoredEvent {
  Offset offset;
  StoredTask record;

  [[nodiscard]] std::string_view payload() const { return record.payload(); }
  [[nodiscard]] const std::string& subject() const { return record.options().type; }
  [[nodiscard]] const std::string& entity() const { return record.options().order_key; }
  [[nodiscard]] bool deleted() const { return !record.options().name.empty(); }
  [[nodiscard]] WallTime time() const { return record.options().not_before; }
};

// Returns the first `count` offsets of [from, to) that are not collected.
std::vector<Offset> kept_offsets(const PayloadLog& log, Offset from, Offset to, std::size_t count);

// Returns the offset from which on `count` events are not collected, or 0 if there are fewer.
Offset start_of_last(const PayloadLog& log, std::uint64_t count);

// What is kept of the offsets below `next`.
struct EventRange {
  std::vector<StoredEvent> events;
  std::vector<Offset> damaged;  // in all copies
  Offset next;
};
inline constexpr std::size_t kRangeBytes = std::size_t{512} << 10;
// Reads up to `count` events of [from, to), and about `bytes`. Posts `done`, unless the log is
// destroyed first. REQUIRES: from <= to <= log.next_offset(), and count > 0.
void read_events(PayloadLog& log, Offset from, Offset to, std::size_t count,
                 std::function<void(Result<EventRange>)> done, std::size_t bytes = kRangeBytes);

// The first event of [from, to) at `time` or later, or `to` and no time if there is none.
// Events that a wrong clock has dated after `now` count only if no older event follows them.
struct TimedOffset {
  Offset offset;
  WallTime time{};
};
void find_time(PayloadLog& log, Offset from, Offset to, WallTime time, WallTime now,
               std::function<void(Result<TimedOffset>)> done);

}  // namespace baton::manager
