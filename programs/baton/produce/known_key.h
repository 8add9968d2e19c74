// Warns when an idempotency key matches an existing task that will not run, since the user may be
// waiting for it.
#pragma once

#include <string>

#include "client/task_state.h"
#include "common/base/ids.h"

namespace baton::commands {

// Returns the warning, or an empty string if the task will run, is running or is done.
std::string why_nothing_runs(TaskId task, client::TaskState state);

}  // namespace baton::commands
