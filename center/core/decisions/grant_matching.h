// Grant matching: decides which waiting line gets which ready task.
//
// It runs after every command, inside the same entry. Between commands no waiting line can normally
// take any ready task, so matching starts from whichever side is new.
//
// When tasks arrive, one after another (task_choice.h) picks a line (line_choice.h). When credit
// arrives, the session's lines take turns to pick a task.
#pragma once

#include "center/core/tables/work.h"

namespace baton::center {

// Makes the grants that have become possible since the last call. If the budget runs out, the rest
// becomes a job.
void settle_matches(Work& work);

// Grants a ready task to this line, out of turn. Returns false if the line is not waiting or cannot
// serve the task, or if a pause or limit forbids it.
bool grant_to(Work& work, TaskId task, std::uint32_t line);

// Offers the ready tasks of a shard that has become available. If the budget runs out, the
// remaining queues become a job.
void offer_shard(Work& work, ShardId shard);

// Continues the jobs of the two functions above, within the budget.
void continue_matches(Work& work);

// Adds the session's lines to their rings if it can take more grants, and removes them otherwise.
void update_waiting(Tables& tables, std::uint32_t session);

}  // namespace baton::center
