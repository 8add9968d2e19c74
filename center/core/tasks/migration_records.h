// Migration records: the open requests to hand a task over, and the slots kept free for them.
#pragma once

#include <cstdint>

#include "center/core/tables/work.h"

namespace baton::center {

// How long a slot is kept free. A program that saves nothing must not block its target for good.
inline constexpr Millis kSlotReservedFor = std::chrono::seconds(15);

// Gives the agent's session the window that follows from its state, slots and reservations.
void update_window(Work& work, const Agent& agent);

// Opens a request, or replaces the open one. `target` is a slot of the AgentTable.
void open_migration(Work& work, TaskId task, std::uint32_t target, bool automatic);
// Frees the slot at the target, but leaves the request open. REQUIRES: the task has a request.
void end_reservation(Work& work, TaskId task);
// Does nothing if the task has no open request.
void close_migration(Work& work, TaskId task);

}  // namespace baton::center
