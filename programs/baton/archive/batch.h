// Batch: the events that one transaction writes, with the details that the feed does not carry.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "client/admin_values.h"
#include "client/events.h"

namespace baton::archive {

// The archived events of one answer of the feed.
struct Page {
  std::deque<client::Event> events;
  client::EventCursor cursor;
  std::uint64_t kept_from = 0;
  bool detailed = false;  // Older centers send neither reasons, nor sizes of results, nor names.
};

struct DetailedEvent : client::Event {
  std::optional<client::TaskResult> result{};
  std::string result_missing{};  // Why the result of this ack could not be read.
  std::optional<AgentProfile> profile{};

  [[nodiscard]] bool begins_attempt() const {
    return from != to && to == client::TaskState::kClaimed;
  }
  [[nodiscard]] bool ends_attempt() const {
    return from != to && from == client::TaskState::kClaimed;
  }
  [[nodiscard]] bool ends_task() const {
    using enum client::TaskState;
    return to == kDone || to == kDead || to == kCancelled || to == kQuarantined || to == kVoid;
  }
};

// A batch ends with the event or page that reaches one of these.
inline constexpr std::size_t kBatchEventsMax = 16'384;
inline constexpr std::size_t kBatchResultBytes = std::size_t{2} << 20;

struct Batch {
  client::EventCursor after;
  client::EventCursor cursor;
  std::uint64_t kept_from = 0;  // If not 0, the events between `after` and this entry are missing.
  std::vector<DetailedEvent> events{};
  std::size_t result_bytes = 0;

  [[nodiscard]] bool full() const {
    return events.size() >= kBatchEventsMax || result_bytes >= kBatchResultBytes;
  }
};

}  // namespace baton::archive
