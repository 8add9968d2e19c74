// Queue creation: a queue is created when its name is first used.
//
// Ids are never reused, so they can run out. The last id is reserved for `lost+found`, which takes
// confirmed tasks whose queue cannot be created.
#pragma once

#include <string>
#include <string_view>

#include "center/core/tables/work.h"

namespace baton::center {

// The queue for tasks that arrive at a door without a queue name. It keeps all finished tasks.
inline constexpr std::string_view kKeepingQueue = "default";

// Returns the initial settings for a queue with this name.
QueueSettings first_settings(const Work& work, std::string_view name);

// Returns invalid_argument unless a queue has this name or a new one may have it.
Status check_queue_name(const Work& work, const std::string& name);

// Returns an unset id if there are too many queues.
QueueId find_or_make_queue(Work& work, const std::string& name);

// Like find_or_make_queue(), but falls back to lost+found, because confirmed tasks need a queue.
QueueId queue_of_confirmed(Work& work, const std::string& name);

}  // namespace baton::center
