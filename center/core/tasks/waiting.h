// Waiting: stores and indexes tasks that are ready, delayed, blocked or pending. The indexes are the
// ready sets of the queues, the ends of delays, and the deadlines for waiting too long.
//
// A task without a row is stored in the smallest form that holds its options (task_value.h).
// Only transition() starts and stops a wait.
#pragma once

#include <cstdint>

#include "center/core/tables/work.h"
#include "center/core/tasks/task_facts.h"

namespace baton::center {

// Stores facts.state and adds the task to the indexes of that state.
// REQUIRES: facts.waits(), and the task is in no index.
void start_waiting(Work& work, TaskId task, TaskFacts facts);
// Removes the task from the indexes. Its stored state is unchanged.
void stop_waiting(Work& work, TaskId task, const TaskFacts& facts);

// Returns the lease time at which the task has waited too long, or 0 if it may wait forever.
std::int64_t waiting_end_ms(const Tables& tables, const TaskFacts& facts);

}  // namespace baton::center
