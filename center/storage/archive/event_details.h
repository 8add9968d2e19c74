// EventDetails: what an entry's commands tell about one task's transition. The history of a task
// and the feed show the same.
#pragma once

#include <cstdint>
#include <string>

#include "center/core/command.h"
#include "center/core/effects.h"

namespace baton::center {

struct EventDetails {
  std::string reason;              // Given with a nack or an operator's action.
  std::uint32_t result_bytes = 0;  // Of an ack.
  std::string name;                // Of a new task.
  std::uint32_t priority = 0;      // Of a new task; 0 if no manager has reported it.
  friend bool operator==(const EventDetails&, const EventDetails&) = default;
};

// REQUIRES: `entry` caused the transition, which is narrowed to one task.
EventDetails details_of(const Entry& entry, const Transition& transition);

}  // namespace baton::center
