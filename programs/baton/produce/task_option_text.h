// Task options on the command line. One table defines the flags of `baton produce` and `baton task
// retry`, and the keys of --json-lines.
#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>

#include "common/base/task_options.h"
#include "programs/baton/kit/payload_json.h"

namespace baton::commands {

struct TaskOptionSpec {
  std::string_view name;   // The JSON key. The flag has - instead of _.
  std::string_view value;  // The value's name in --help; empty for a boolean.
  std::string_view help;
  // Parses `text` into `options`. On error, changes nothing and returns invalid_argument with the
  // expected form or range.
  Status (*set)(TaskOptions& options, std::string_view text);

  [[nodiscard]] std::string flag() const;
  [[nodiscard]] bool takes_list() const { return value.ends_with("...]"); }
};

std::span<const TaskOptionSpec> task_option_specs();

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
