// Task ends: stores what is kept of a task that has ended, and deletes the rest. Only transition()
// calls these functions.
//
// All of them require that the task is in no index and that its end has been announced. `facts`
// describe the task before it ended.
#pragma once

#include "center/core/tables/work.h"
#include "center/core/tasks/task_facts.h"

namespace baton::center {

// Ends the task as done or cancelled. The settings of its queue decide whether it keeps a row.
void end_for_good(Work& work, TaskId task, const TaskFacts& facts, TaskState state, Cause cause,
                  const ResultPlace& result);
// Keeps everything, because a dead task can be redriven.
void end_as_dead(Work& work, TaskId task, const TaskFacts& facts);
// Keeps the task visible, but deletes what it would need to run.
void end_as_quarantined(Work& work, TaskId task, const TaskFacts& facts);
// Keeps nothing.
void end_as_void(Work& work, TaskId task, const TaskFacts& facts);

}  // namespace baton::center
