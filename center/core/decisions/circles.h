// Circles: tasks that wait for each other. A task waits for its dependencies, for its children, and for
// the tasks ahead of it in its series.
//
// An application cannot foresee a circle that comes of a replacement or a redrive, so the ledger breaks
// those. Any number of tasks can wait for one, so the search is a job. It has a budget of its own, and
// continues with ticks instead of Continue entries: under a large backlog it may never end.
#pragma once

#include <optional>
#include <set>

#include "center/core/tables/work.h"

namespace baton::center {

// Returns the tasks that wait for `task` or its dependents, or nothing if there are too many to tell.
std::optional<std::set<TaskId>> waiters_of(const Tables& tables, TaskId task);

// Breaks the circles that the task has closed, in this entry if the budget allows.
void break_circles(Work& work, TaskId task);
void continue_circle_search(Work& work);

}  // namespace baton::center
