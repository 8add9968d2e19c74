// Reads the options of a task from their API fields.
#pragma once

#include "common/base/task_options.h"
#include "gateway/http/api/fields.h"
#include "gateway/http/json_writer.h"

namespace baton::http {

// Errors are recorded in `fields`.
TaskOptions read_task_options(Fields& fields);
// Writes the priority and the options that are set, except for the parent's token, under the names by
// which they are read.
JsonWriter& write_task_options(JsonWriter& json, const TaskOptions& options);
FailurePolicy read_policy(Fields& fields, Fields::Name name);
// A key, a type or a name: UTF-8 of at most 200 bytes. Empty when there is none.
std::string checked_text(Fields& fields, Fields::Name name, std::optional<std::string> value);

}  // namespace baton::http
