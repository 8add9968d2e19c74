// Series jobs: work on ordering keys that can take more than one entry.
#pragma once

#include "center/core/tables/work.h"

namespace baton::center {

// Schedules the release of all ordering keys that dead tasks of the queue hold.
void release_dead(Work& work, QueueId queue);

// Passes on free keys, releases those of dead tasks and sweeps series, within the budget.
void continue_series_jobs(Work& work);

}  // namespace baton::center
