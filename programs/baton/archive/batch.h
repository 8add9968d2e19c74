// Batch: the events that one transaction writes, with the details that the feed does not carry.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "client/admin_values.h"
#include "client/events.h"

namespace baton::archive {

struct DetailedEvent : client::Event {
  std::string reason{};
  std::string name{};
  std::uint32_t priority = 0;  // 0 if unknown.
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

struct Batch {
  client::EventCursor after;
  client::EventCursor cursor;
  std::uint64_t kept_from = 0;  // If not 0, the events between `after` and this entry are missing.
  std::vector<DetailedEvent> events;
};

}  // namespace baton::archive
