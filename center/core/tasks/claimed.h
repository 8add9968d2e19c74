// Claimed: stores and indexes claimed tasks. A claim is listed in its session and in the lease
// deadlines, and counts against the limits of its queue. Only transition() calls these functions.
#pragma once

#include <cstdint>

#include "center/core/tables/work.h"
#include "center/core/tasks/task_facts.h"

namespace baton::center {

// Charges a grant to the task's lane. REQUIRES: the task is still in that lane.
void take_turn(Tables& tables, const TaskFacts& facts);

// Gives the task to the session of a line, starts the lease and emits the grant.
// REQUIRES: the task was ready and is in no index.
void add_claim(Work& work, TaskId task, const TaskFacts& facts, Token token,
               std::uint32_t line_slot);

// Removes the claim in row `slot` from the indexes. The stored state is unchanged.
void remove_claim(Work& work, std::uint32_t slot);

}  // namespace baton::center
