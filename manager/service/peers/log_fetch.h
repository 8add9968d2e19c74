// Fetches the text for a page of a task's log from the managers that store its chunks.
#pragma once

#include <functional>
#include <string_view>

#include "proto/center.pb.h"

#include "manager/service/members.h"
#include "manager/service/peers/record_source.h"

namespace baton::manager {

// `located` is the center's answer to task_log. Calls `done` once, possibly before returning, with
// the answer for the client and its payload. Chunks that cannot be read become unavailable pieces.
void fetch_log(RecordSource& records, const Members& members, TaskId task,
               const v1::ChannelAnswer& located,
               std::function<void(const v1::Answer&, std::string_view)> done);

}  // namespace baton::manager
