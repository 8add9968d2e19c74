// Line choice: finds the waiting line that gets a task, by its queue's strategy
// (common/base/strategies.h).
#pragma once

#include <cstdint>

#include "center/core/tables.h"

namespace baton::center {

// Returns kNoSlot if each line in the ring cannot serve the task or is barred from its shard.
std::uint32_t choose_line(const Tables& tables, const Queue& queue, TaskId task);

}  // namespace baton::center
