// Family notices: queues the jobs that notify a task's parent, children and dependents (the tasks that
// run after it). Nothing here changes the state of a task; family.h runs the jobs.
#pragma once

#include <cstdint>

#include "center/core/tables/work.h"
#include "center/core/tasks/task_facts.h"

namespace baton::center {

// Announces that the task has ended in `state`, and drops its own dependencies. `facts` describe the
// task before it ended.
void announce_end(Work& work, TaskId task, const TaskFacts& facts, TaskState state);
// Announces that a dead task runs again. Tasks that counted it as failed wait for it again.
void announce_redrive(Work& work, TaskId task, const TaskFacts& facts);
// Announces the ending of `count` consecutive ids that will never run.
void announce_void(Work& work, TaskId first, std::uint64_t count, Ending ending);
// Announces the same for all offsets of the shard starting at `from`, and advances it. Returns false
// if the budget ran out.
bool announce_lost(Work& work, ShardId shard, Offset& from);

// Announces the end of a claim to the pending children that it spawned.
void announce_claim_end(Work& work, TaskId parent, Token token, bool acked);

}  // namespace baton::center
