// Reads the payloads of listed tasks to show them, within bounds of bytes and time. Nothing is stored.
//
// Each function calls `done` once, unless the Admin is destroyed first, and possibly within the call.
// While an Admin retries one query it delays all others, so use one that has nothing urgent to do.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "client/admin.h"

namespace baton::client {

// One for each task. Unset if its payload is not kept, or was not read within the bounds.
using PayloadStarts = std::vector<std::optional<std::string>>;

// Reads the first `bytes_max` bytes of up to `count_max` payloads, the smallest first, for at most a second.
void read_payload_starts(Admin& admin, const std::vector<TaskInfo>& tasks, std::uint32_t bytes_max,
                         std::size_t count_max, std::function<void(PayloadStarts)> done);

struct TaskCall {
  TaskId task;
  std::string text;        // As call_text() writes it. Empty if the task has no type.
  bool is_unread = false;  // The payload is kept, but `text` lacks it. A later try may read it.
};

// Returns one call for each task, in order. `width` is as for call_text().
void read_calls(Admin& admin, const std::vector<TaskInfo>& tasks, std::size_t width,
                std::size_t count_max, std::function<void(std::vector<TaskCall>)> done);

}  // namespace baton::client
