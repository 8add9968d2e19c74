// Finished rows: decides which finished tasks are remembered, and for how long. The settings of
// each queue apply, and the cluster's finished_max.
#pragma once

#include <cstdint>

#include "center/core/tables/work.h"

namespace baton::center {

// Returns true if a task that finished for this cause keeps its row. A log counts as a result.
bool keeps_row(const QueueSettings& settings, Cause cause, bool has_result);

// Returns the bytes that the row keeps alive on managers: the result, the log, the steps, and the payload if it is
// kept.
std::uint64_t finished_bytes(const Tables& tables, std::uint32_t row);

// Returns the queue's oldest finished row, or kNoSlot.
std::uint32_t oldest_kept(const Tables& tables, const Queue& queue);
// Adds a row that has just become done or cancelled.
void add_finished(Tables& tables, std::uint32_t row);
// Returns how far back the queue's rows have no gap, and the limit that decides it. Needs Rules::k8.
std::pair<Millis, ResultsLimit> results_reach(const Tables& tables, const Queue& queue);
// Returns true if a row is older than its queue's keep_age, or the cluster keeps too many.
bool finished_row_is_due(const Tables& tables);

// Deletes the row of a finished task because of `limit`. The task stays finished.
void forget_done(Work& work, std::uint32_t row, ResultsLimit limit = {});
// Deletes the oldest rows while a limit is exceeded. If the budget runs out, the rest becomes a
// job.
void forget_surplus(Work& work, QueueId queue);
// Deletes the rows that are due, and continues those jobs, within the budget.
void continue_forgetting(Work& work);

// Hands the kept children that ended before `token` was granted over to the settings of their queues.
void release_children(Tables& tables, TaskId parent, Token token);
// Does that work, within the budget.
void continue_releases(Work& work);

// Updates Tables::kept_ends and kept_counts. Call it when the queue's rows or keep_age change.
void update_kept(Tables& tables, QueueId queue);

}  // namespace baton::center
