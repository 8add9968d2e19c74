// EventDetails: what an entry's commands tell about one task's transition. The history of a task
// and the feed show the same.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "center/core/command.h"
#include "center/core/effects.h"
#include "center/storage/archive/event_facts.h"

namespace baton::center {

struct EventDetails {
  // Of a nack, an operator's action or a timeout. Also a signal's name, or what a suspend waits for.
  std::string reason;
  std::uint32_t result_bytes = 0;  // Of an ack, like the next two.
  bool result_cut = false;
  bool writer_killed = false;
  std::string name;            // Of a new task.
  std::uint32_t priority = 0;  // Of a new task; 0 if no manager has reported it.
  friend bool operator==(const EventDetails&, const EventDetails&) = default;
};

// REQUIRES: `entry` caused the transition, which is narrowed to one task. `place` is its index in the
// entry. `facts` is null for an entry that has none.
EventDetails details_of(const Entry& entry, const Transition& transition, std::size_t place,
                        const EventFacts* facts);

}  // namespace baton::center
