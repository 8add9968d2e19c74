// A queue is made by the first who names it. Ids are never reused, so that they can run out: the last
// one is kept for `lost+found`, where the tasks go that were confirmed for a queue which cannot be made.
#pragma once

#include <string>
#include <string_view>

#include "center/core/work.h"

namespace baton::center {

// Where tasks go that name no queue at a door. It keeps all that finish.
inline constexpr std::string_view kKeepingQueue = "default";

// What a queue of this name is made with.
QueueSettings first_settings(const Work& work, std::string_view name);

// None when there are too many queues.
QueueId find_or_make_queue(Work& work, const std::string& name);

// The same for tasks that were confirmed already, which must go somewhere: lost+found then.
QueueId queue_of_confirmed(Work& work, const std::string& name);

}  // namespace baton::center
