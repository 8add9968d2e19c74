// Grant matching: decides which waiting line gets which ready task.
//
// It runs after every command, inside the same entry. Between commands a queue normally has either
// ready tasks or waiting lines, so matching starts from whichever side is new.
//
// When tasks arrive, the oldest of the highest priority picks a line. Among the next 16 lines it
// prefers one on the manager that stores its payload.
//
// When credit arrives, the session's lines take turns to pick a task. They prefer a local task, but
// only a limited number of those may overtake older ones.
#pragma once

#include "center/core/work.h"

namespace baton::center {

// Makes the grants that have become possible since the last call. If the budget runs out, the rest
// becomes a job.
void settle_matches(Work& work);

// Offers the ready tasks of a shard that has become available. If the budget runs out, the
// remaining queues become a job.
void offer_shard(Work& work, ShardId shard);

// Continues the jobs of the two functions above, within the budget.
void continue_matches(Work& work);

// Adds the session's lines to their rings if it can take more grants, and removes them otherwise.
void update_waiting(Tables& tables, std::uint32_t session);

}  // namespace baton::center
