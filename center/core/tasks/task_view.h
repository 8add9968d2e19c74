// Task views: describes a task as clients and managers see it.
#pragma once

#include "center/core/tasks/task_facts.h"

namespace baton::center {

// REQUIRES: the task is below its shard's created_hi.
TaskView task_view(const Tables& tables, TaskId task);

// Returns the visible state, in which the waiting tasks of a removed shard are already quarantined.
// REQUIRES: the task is below its shard's created_hi.
TaskState state_of(const Tables& tables, TaskId task);
TaskState seen_state(const Tables& tables, TaskId task, const TaskFacts& facts);

// Returns why the task is in its visible state, or an empty string.
std::string_view reason_of(const Tables& tables, TaskId task, TaskState seen);

// Appends what the manager of the session must know of a claim. REQUIRES: the session holds the row.
void add_grant(const Tables& tables, const Session& session, const TaskRow& row,
               std::vector<Grant>& grants);

// Returns false for a finished task whose row is kept without its payload.
bool needs_payload(const Tables& tables, TaskValue value);

}  // namespace baton::center
