#include "gateway/http/api/task_fields.h"

#include <algorithm>
#include <vector>

#include "common/base/options/task_option_table.h"
#include "common/base/text/utf8.h"
#include "gateway/http/api/task_headers.h"
#include "gateway/http/problem.h"

namespace baton::http {
namespace {

// Returns nullopt if the field is missing, null or malformed.
std::optional<std::uint64_t> read_scalar(Fields& fields, Fields::Name name, const ValueType& type) {
  if (type.kind == ValueKind::kBoolean) return fields.flag(name);
  if (type.kind == ValueKind::kTask) return fields.task(name).value();
  if (type.kind == ValueKind::kDuration) {
    const auto given = fields.duration(name, from_scalar<Millis>(type.max));
    // In the options 0 means "as the queue has it", so a backoff of 0 becomes the shortest one.
    return given ? std::optional(std::max(to_scalar(*given), type.min)) : std::nullopt;
  }
  if (type.kind == ValueKind::kTime) {
    const std::uint64_t time = to_scalar(fields.time(name).value_or(WallTime()));
    if (!type.admits(time)) fields.judge(name, wrong("it is outside " + range_text(type)));
    return time;
  }
  if (type.kind == ValueKind::kChoice) {
    const auto index = fields.choice(name, type.words);
    return index ? std::optional(type.min + *index) : std::nullopt;
  }
  return fields.long_number(name, type.min, type.max);
}

template <class Scalar>
void read_field(Fields& fields, const TaskOption& option, Scalar& value) {
  if (const auto number = read_scalar(fields, option.rest, option.type))
    value = from_scalar<Scalar>(*number);
}
void read_field(Fields& fields, const TaskOption& option, Token& token) {
  if (const auto given = fields.word(option.rest))
    token = fields.judged(option.rest, parse_token(*given)).value_or(Token());
}
void read_field(Fields& fields, const TaskOption& option, std::string& text) {
  const Fields::Name name = option.rest;
  text =
      option.is(&TaskOptions::headers)
          ? read_text_headers(fields)
          : checked_text(fields, name, option.type.min > 0 ? fields.word(name) : fields.text(name));
}
void read_field(Fields& fields, const TaskOption& option, std::vector<TaskId>& tasks) {
  tasks = fields.tasks(option.rest, option.type.max);
}
void read_field(Fields& fields, const TaskOption& option, std::vector<std::string>& labels) {
  labels = fields.list(option.rest, option.type.max);
  fields.judge(option.rest, validate_labels(labels, option.type.max));
}

// REQUIRES: orderKey has been read.
void read_latest(Fields& fields, TaskOptions& options) {
  const std::string key = checked_text(fields, "latest", fields.word("latest"));
  if (key.empty()) return;
  fields.require(options.order_key.empty() || options.order_key == key,
                 "latest is the task's ordering key, so it excludes another orderKey");
  options.order_key = key;
  options.latest = true;
}

template <class Scalar>
void write_field(JsonWriter& json, const TaskOption& option, const Scalar& value) {
  const ValueType& type = option.type;
  const std::uint64_t number = to_scalar(value);
  if (type.kind == ValueKind::kBoolean) json.flag(option.rest, true);
  if (type.kind == ValueKind::kCount) json.number(option.rest, number);
  if (type.kind == ValueKind::kDuration) json.seconds(option.rest, from_scalar<Millis>(number));
  if (type.kind == ValueKind::kTime) json.time(option.rest, from_scalar<WallTime>(number));
  if (type.kind == ValueKind::kTask) json.id(option.rest, number);
  if (type.kind == ValueKind::kChoice && type.admits(number))
    json.text(option.rest, scalar_text(type, number));
}
void write_field(JsonWriter& json, const TaskOption& option, const std::string& text) {
  option.is(&TaskOptions::headers) ? write_text_headers(json, text) : json.text(option.rest, text);
}
void write_field(JsonWriter& json, const TaskOption& option, const std::vector<TaskId>& tasks) {
  json.list(option.rest);
  for (const TaskId task : tasks) json.id({}, task.value());
  json.end();
}
void write_field(JsonWriter& json, const TaskOption& option,
                 const std::vector<std::string>& labels) {
  json.list(option.rest);
  for (const std::string& label : labels) json.text({}, label);
  json.end();
}

}  // namespace

std::string checked_text(Fields& fields, Fields::Name name, std::optional<std::string> value) {
  if (!value) return {};
  if (value->size() > kTaskTextBytesMax)
    fields.judge(name, wrong("it has more than 200 bytes in UTF-8"));
  if (!is_utf8(*value)) fields.judge(name, wrong("it is not UTF-8"));
  return std::move(*value);
}

FailurePolicy read_policy(Fields& fields, Fields::Name name) {
  return from_scalar<FailurePolicy>(
      read_scalar(fields, name, task_option_table::kPolicy).value_or(0));
}

TaskOptions read_task_options(Fields& fields) {
  TaskOptions options;
  if (const auto retries = fields.number("retryCount", 0, kMaxAttemptsMax - 1)) {
    // Set all three limits, or a lower limit of the queue would end the task sooner.
    options.max_total_attempts = options.max_attempts = options.max_expiries = *retries + 1;
  }
  for (const TaskOption& option : kTaskOptions) {
    if (option.rest.empty()) continue;
    if (!fields.has(option.rest)) {
      fields.allow(option.rest);
    } else if (option.is(&TaskOptions::latest)) {
      read_latest(fields, options);
    } else {
      option.with_value(options, [&](auto& value) { read_field(fields, option, value); });
    }
  }
  if (options.delay > Millis(0) && options.not_before.ms != 0)
    fields.judge("runAt", wrong("give either this field or delay, not both"));
  return options;
}

JsonWriter& write_task_options(JsonWriter& json, const TaskOptions& options) {
  if (options.priority == kPriorityDefault) json.number("priority", options.priority);
  for_each_set_option(options, [&](const TaskOption& option, const auto& value) {
    if (option.is(&TaskOptions::latest)) {
      json.text(option.rest, options.order_key);
    } else if (!option.rest.empty()) {
      write_field(json, option, value);
    }
  });
  return json.id("retryOf", options.retry_of.value());
}

}  // namespace baton::http
