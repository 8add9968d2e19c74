// Task options as text: the values of flags, and the members of --json-lines.
#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "common/base/options/task_option_table.h"
#include "programs/baton/kit/payload_json.h"

namespace baton::commands {

// Returns "--order-key". REQUIRES: the option has a key.
std::string flag_of(const TaskOption& option);
// Returns the name of the flag's value in --help, or an empty string if the flag takes no value.
std::string value_name_of(const TaskOption& option);
bool takes_list(const TaskOption& option);

// Parses `text` into `options`. On error, changes nothing and returns invalid_argument with the
// expected form or range.
Status set_task_option(TaskOptions& options, const TaskOption& option, std::string_view text);

// Returns the priority and the options that are set, under their keys.
Json task_options_json(const TaskOptions& options);

// Returns invalid_argument if options conflict or one requires another that is missing. Do not use
// it for a copy, which also inherits options from its original.
Status check_task_options(const TaskOptions& options);

// The position of a task in the input.
struct InputPlace {
  std::size_t file = 0;    // The index of the file, from 0.
  std::uint64_t line = 1;  // The line in that file, from 1.

  friend auto operator<=>(const InputPlace&, const InputPlace&) = default;
};

// A task read from the input.
struct SourceTask {
  std::string payload;
  std::shared_ptr<const TaskOptions> options;
  InputPlace place{};  // Set by TaskSource.
};

// Parses one JSON line into an object, and takes "payload" or "payload_base64" out of such a one.
// A payload that is an object or a list becomes its JSON text.
Result<Json> object_of_line(std::string_view line);
Result<std::string> take_payload(Json& object);

// Parses one JSON line: an object with "payload" or "payload_base64" and any task options, which
// override `defaults`. Returns invalid_argument with an explanation if the line is invalid.
Result<SourceTask> task_of_json(std::string_view line, const TaskOptions& defaults);

}  // namespace baton::commands
