// Tasks as the API shows them: the glossary's `state`, and the coarser `status` beside it.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "client/admin.h"
#include "gateway/http/json_writer.h"

namespace baton::http {

// Empty for kNone. `started` tells RUNNING from DISPATCHED.
std::string_view status_of(client::TaskState state, bool started = false);
// The same, except for a task that is MIGRATING or RECOVERING.
std::string_view status_of(const client::TaskInfo& task);
// Empty for kNone.
std::string_view word_of(client::TaskState state);
std::string path_of(TaskId task, const std::optional<std::string>& prefix);

// Each writes members into the object that is open.
JsonWriter& write_state(JsonWriter& json, TaskId task, client::TaskState state);
JsonWriter& write_state(JsonWriter& json, TaskId task, client::TaskState state,
                        std::string_view status);
JsonWriter& write_worker(JsonWriter& json, std::string_view name, const SessionId& session);
JsonWriter& write_progress(JsonWriter& json, std::uint32_t percent, std::string_view text);
JsonWriter& write_signals(JsonWriter& json, const std::vector<Signal>& signals);
JsonWriter& write_task(JsonWriter& json, const client::TaskInfo& task, WallTime now);

}  // namespace baton::http
