// Routing: which sessions can serve which tasks.
//
// An agent serves a task if it has the task's type and all of its labels. A plain consumer serves
// any type, but no task that asks for labels.
#pragma once

#include <cstdint>
#include <vector>

#include "center/core/tables/tables.h"

namespace baton::center {

// Looks only at type and labels, not at queues, credit or the agent's state.
bool can_serve(const Tables& tables, const Session& session, const Needs& needs);
// REQUIRES: the task is unfinished.
bool can_serve(const Tables& tables, const Session& session, TaskId task);

const Needs& needs_of(const Tables& tables, TaskId task);
// Returns where its queue keeps the task while it is ready.
Route route_of(const Tables& tables, TaskId task);

// The ready tasks of a queue that a session, or one of several, can serve.
struct Reach {
  bool bare = false;                   // all tasks without type and labels
  bool typed = false;                  // all tasks with a type but no labels
  std::vector<std::uint32_t> needs{};  // all tasks with one of these needs; sorted

  [[nodiscard]] bool has_task_in(const Level& level) const;
};

Reach reach_of(const Tables& tables, const Queue& queue, const Session& session);
// Returns what the lines in the queue's ring can serve. Stops at the line that brings all ready
// tasks within reach, unless `whole` is set.
Reach reach_of_ring(const Tables& tables, const Queue& queue, bool whole = false);

}  // namespace baton::center
