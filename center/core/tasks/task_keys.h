// Task keys: looks up and assigns idempotency keys according to the settings of their queue.
#pragma once

#include "center/core/tables/work.h"

namespace baton::center {

KeyTable::Limits key_limits(const Tables& tables, QueueId queue);
// See KeyTable::find_spare().
std::vector<QueueId> spare_keys(const Tables& tables, std::size_t count);

// Returns the last task that was given the key, in whatever state, or no task.
KeyTable::Known last_named(const Work& work, QueueId queue, const Uuid& hash);
// Returns the task that owns the key, or no task if the key is free. With failed_keys=free, a
// failed task does not own its key.
KeyTable::Known find_key(const Work& work, QueueId queue, const Uuid& hash);

// Gives the key to `task`.
void name_task(Work& work, QueueId queue, const Uuid& hash, const KeyTable::Known& task);

}  // namespace baton::center
