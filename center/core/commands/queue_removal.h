// Queue removal: deletes an unused queue with its settings, keys and finished rows.
#pragma once

#include "center/core/tables/work.h"

namespace baton::center {

// Fails with conflict if the queue is in use; the message lists what uses it.
SimpleOutcome apply_remove_queue(Work& work, const RemoveQueue& command);

// Deletes the remaining rows and keys of removed queues, within the budget.
void continue_removals(Work& work);

}  // namespace baton::center
