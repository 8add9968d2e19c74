// Offers: notes where a grant may have become possible. settle_matches() (grant_matching.h) makes
// the grants after each command.
#pragma once

#include <cstdint>

#include "center/core/tables/work.h"

namespace baton::center {

// Offers `count` consecutive tasks that have become ready to the lines that wait for them.
void offer(Work& work, QueueId queue, TaskId first, std::uint64_t count);

// Offers all ready tasks of the queue. Call it when a pause or a limit stops holding them back.
void reopen_queue(Work& work, QueueId queue);

}  // namespace baton::center
