// Checks a signal that a client has sent. Doors put its value into their own JSON as it is.
#pragma once

#include "common/base/status.h"
#include "common/base/task_signal.h"
#include "common/base/workflow_values.h"

namespace baton::manager {

// Like validate_signal(), and returns invalid_argument unless the value is JSON other than `null`.
Status check_signal(const Signal& signal);
// The same for a message, whose value may be null.
Status check_message(const TaskMessage& message);

}  // namespace baton::manager
