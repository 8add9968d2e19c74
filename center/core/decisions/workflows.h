// Workflows: what a task saves, and how it is suspended.
//
// waiting_state() alone decides whether a suspended task still waits. Each event that may end the wait only
// asks it again, so the order of a suspend, a signal and a redrive makes no difference.
#pragma once

#include <cstdint>

#include "center/core/tables/work.h"
#include "center/core/tasks/task_facts.h"

namespace baton::center {

// Returns false if the save would mix pieces with a whole checkpoint, or keep pieces that do not exist.
bool save_fits(const Tables& tables, const Operation& save);
// Stores the progress and checkpoint of the claim in row `slot`, unless a later save came first.
// REQUIRES, like suspend_claim(): save_fits().
void save_claim(Work& work, std::uint32_t slot, const Operation& save);
// Saves, ends the claim without counting the attempt, and lets the task wait.
void suspend_claim(Work& work, std::uint32_t slot, const Operation& suspend);
// Moves a workflow's clock to the end of its wait, so that its worker finds the time over.
void skip_wait(Work& work, TaskId task);

}  // namespace baton::center
