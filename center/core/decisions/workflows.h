// Workflows: what a task saves, how it is suspended, and the signals that wake it.
//
// waiting_state() alone decides whether a suspended task still waits. Each event that may end the wait only
// asks it again, so the order of a suspend, a signal and a redrive makes no difference.
#pragma once

#include <cstdint>

#include "center/core/tables/work.h"
#include "center/core/tasks/task_facts.h"

namespace baton::center {

// Stores the progress and checkpoint of the claim in row `slot`, unless a later save came first.
void save_claim(Work& work, std::uint32_t slot, const Operation& save);
// Saves, ends the claim without counting the attempt, and lets the task wait.
void suspend_claim(Work& work, std::uint32_t slot, const Operation& suspend);
// Keeps the signal if it is the task's first of that name, and wakes the task if it waits for it.
Status send_signal(Work& work, TaskId task, const TaskFacts& facts, const Signal& signal);

}  // namespace baton::center
