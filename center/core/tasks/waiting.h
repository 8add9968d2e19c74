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

// Adds the task to all indexes but the ready sets, or removes it if it no longer `waits`.
void index_wait(Tables& tables, TaskId task, const TaskFacts& facts, bool waits);

}  // namespace baton::center
