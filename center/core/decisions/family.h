// Family: applies the end of a task or claim to the task's parent, children and dependents (the
// tasks that run after it).
//
// A task can have any number of dependents, so notices are queued as jobs (family_notices.h). They
// are delivered in order, over several entries if necessary.
#pragma once

#include "center/core/tables/work.h"
#include "center/core/tasks/task_facts.h"

namespace baton::center {

// These deliver the queued notices to pending children, and all others, within the budget.
void continue_births(Work& work);
void continue_notices(Work& work);

// Links a new task to its parent and its dependencies.
void join_family(Work& work, TaskId task, const TaskOptions& options, OptionsRow& row);
// Applies a new task's failure policy to the dependencies that have already failed.
void tell_failed(Work& work, TaskId task, const TaskOptions& options);
// Applies it to a dependency that will never be reported, unless the task has ended already.
void tell_lost(Work& work, TaskId task, TaskId lost);
// Stores a pending child's idempotency key, which the child takes when its parent is acked.
void keep_key(Work& work, TaskId child, TaskId parent, const Uuid& key, std::uint64_t content_hash);

// Treats the failed children or dependencies of a blocked task as finished, at an operator's
// request. Records a transition even if the task stays blocked.
void ignore_failed(Work& work, TaskId task, const TaskFacts& facts);

// Returns the parent's policy for failed children. REQUIRES: it has or had children.
FailurePolicy policy_of_parent(const Tables& tables, TaskId parent, const TaskFacts& facts);
// Ends an acked parent if its children have ended, or if one has failed and its policy is to fail.
// Wakes a parent that is suspended until they have ended.
void judge_parent(Work& work, TaskId parent);

}  // namespace baton::center
