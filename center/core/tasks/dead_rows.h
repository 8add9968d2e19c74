// Dead rows: finds the dead tasks that have outlived their queue's discard_dead_after. One that holds an
// ordering key or is waited for is spared, and costs nothing until FamilyTable::reconsider() is called.
// It also finds the notice that tells a worker of a death.
#pragma once

#include <optional>

#include "center/core/tables/work.h"

namespace baton::center {

// Call this when a task is dead, and before it leaves that state. Returns true if it is spared.
bool index_dead(Tables& tables, TaskId task, bool is_dead);
// Schedules the queue's next expiry. Call it when discard_dead_after changes.
void update_dead_end(Tables& tables, QueueId queue);
// Returns a task that the caller must discard now, or no task if none is due within the budget.
TaskId next_expired(Work& work);

// Returns the key in Tables::death_notices, or nothing unless the id is that of a dead task.
std::optional<DeathNoticeKey> death_notice_key(const Tables& tables, TaskId task);

}  // namespace baton::center
