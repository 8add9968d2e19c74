// Reads the journal in which the Python and JavaScript packages save the steps of a workflow.
#pragma once

#include <optional>
#include <string_view>

#include "client/task_state.h"
#include "programs/baton/kit/payload_json.h"

namespace baton::commands {

// Returns an object with `steps`, which has the status of each step and wait in the order in which
// they began, but no results. It also has `running_steps`, `restarts` and `workflow_state` if there
// are any. Returns nothing if `checkpoint` has another format, since a worker may save anything.
// `state` is the task's: a step that has begun is running only while the task is claimed.
std::optional<Json> summarize_journal(std::string_view checkpoint, client::TaskState state);

// Returns true if the task runs no more, unless an operator brings it back.
bool has_stopped(client::TaskState state);

}  // namespace baton::commands
