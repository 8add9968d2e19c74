// Applies the commands about whole queues: settings, purges, and lending capacity to managers.
#pragma once

#include "center/core/tables/work.h"

namespace baton::center {

SimpleOutcome apply_set_queue(Work& work, const SetQueue& command);
PurgeOutcome apply_purge(Work& work, const Purge& command);
BorrowOutcome apply_borrow(Work& work, Sender sender, const Borrow& command);

// Continues running purges, within the budget.
void continue_purges(Work& work);
// Applies a changed max_per_fair_key to the remaining fairness keys, within the budget.
void continue_fair_limits(Work& work);

// Adds the end of the queue's pause, if it has one, to the deadlines, or removes it.
void enter_pause_end(Tables& tables, const Queue& queue);
void leave_pause_end(Tables& tables, const Queue& queue);
// Returns the calendar time at which the pause ends, or 0 if there is no timed pause.
WallTime paused_until(const Tables& tables, const Queue& queue);

// Ends the pauses that are due, and refills the credit of rate-limited queues.
void open_queues(Work& work, std::int64_t elapsed_ms);
// Returns true if the queue has ready tasks and waiting lines, but no rate credit.
bool waits_for_rate(const Tables& tables, QueueId queue);

QueueRule rule_of(const Queue& queue);
// Charges the meters with the credit used before Rules::k7, so that the upgrade allows no second burst.
void adopt_rates(Work& work);

}  // namespace baton::center
