// Task moves: transitions that several commands share, with the reasons that they store.
#pragma once

#include <cstdint>
#include <string_view>

#include "center/core/tables/work.h"
#include "center/core/tasks/task_facts.h"
#include "center/core/tasks/transition.h"
#include "common/base/task_reasons.h"

namespace baton::center {

// Returns true if the task's total timeout, which runs from its creation, has passed.
bool total_is_over(const Tables& tables, const TaskFacts& facts);
// Returns true if the task's payload is missing or damaged.
bool is_gone(const Tables& tables, const TaskRow& row);

// Makes the claimed, delayed or held task in row `slot` ready again. Ends it instead if its payload
// is gone, or its total timeout or time to live has passed.
void requeue(Work& work, std::uint32_t slot, Cause cause, Attempt attempt = Attempt::kCounts);

// Removes the task's dependency on `other`, and unblocks the task if it was the last one.
void remove_dependency(Work& work, TaskId task, TaskId other);

// Quarantines a waiting or held task, or marks a claimed one to be quarantined when it returns. Does
// nothing to a task that has ended or only waits for its children.
void quarantine(Work& work, TaskId task, Cause cause, std::string_view reason);
// Quarantines the tasks of a sealed or removed shard starting at `from`, within the budget. Returns
// the offset to continue at, or the end of the shard.
Offset quarantine_missing(Work& work, Shard& shard, Offset from);

// Cancels an unfinished task. For a claimed one use cancel_claim(), which notifies its session.
void cancel(Work& work, TaskId task, Cause cause, std::string_view reason);
// Makes an unfinished task dead.
void kill(Work& work, TaskId task, Cause cause, std::string_view reason);
// Makes a held task, or a parent that waits for its children, done with the result in its row.
void finish(Work& work, std::uint32_t slot, Cause cause);

}  // namespace baton::center
