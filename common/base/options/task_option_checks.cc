// Implements validate_task_options(): first the range of each option that is set, as the table gives
// it, and then the rules that relate several options.

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "common/base/options/task_option_table.h"
#include "common/base/text/utf8.h"

namespace baton {
namespace {

Status invalid(std::string text) { return {ErrorCode::kInvalidArgument, std::move(text)}; }

Status invalid_option(const TaskOption& option, const std::string& problem) {
  return invalid(std::string(option.name) + " " + problem);
}

Status scalar_outside_range(const TaskOption& option, std::uint64_t number) {
  const ValueKind kind = option.type.kind;
  if (kind == ValueKind::kChoice) return invalid_option(option, "is not a valid policy");
  const std::string outside = "is outside " + range_text(option.type);
  if (kind == ValueKind::kTime) return invalid_option(option, outside);
  const std::string value = std::to_string(static_cast<std::int64_t>(number));
  return invalid_option(option, kind == ValueKind::kDuration ? "of " + value + " ms " + outside
                                                             : value + " " + outside);
}

template <class Scalar>
Status check_option(const TaskOption& option, const Scalar& value) {
  const std::uint64_t number = to_scalar(value);
  return option.type.admits(number) ? Status() : scalar_outside_range(option, number);
}

Status check_option(const TaskOption& option, TaskId task) {
  return task.valid() ? Status() : invalid_option(option, "names a task that cannot exist");
}

Status check_option(const TaskOption& option, const std::string& text) {
  if (!option.type.admits(text.size())) {
    const std::string bytes = std::to_string(text.size()) + " bytes, the limit is ";
    if (option.is(&TaskOptions::headers)) return invalid("headers have " + bytes + "192 KiB");
    return invalid_option(option, "has " + bytes + std::to_string(option.type.max));
  }
  if (option.type.kind == ValueKind::kText && !is_utf8(text))
    return invalid_option(option, "is not UTF-8");
  return {};
}

Status check_option(const TaskOption& option, const std::vector<TaskId>& tasks) {
  if (!option.type.admits(tasks.size()))
    return invalid_option(option, "names more than " + std::to_string(option.type.max) + " tasks");
  for (const TaskId task : tasks) {
    BATON_RETURN_IF_ERROR(check_option(option, task));
    if (std::ranges::count(tasks, task) > 1) return invalid_option(option, "names a task twice");
  }
  return {};
}

Status check_option(const TaskOption& option, const std::vector<std::string>& labels) {
  return validate_labels(labels, option.type.max);
}

bool is_uid_character(char c) {
  return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '-';
}

// Returns the rule that the options break, or null.
const char* broken_rule(const TaskOptions& options) {
  if (options.backoff_max != Millis(0) && options.backoff_min > options.backoff_max)
    return "backoff_min is longer than backoff_max";
  if (options.delay > Millis(0) && options.not_before.ms != 0)
    return "a task has a delay or a not_before, not both";
  if (options.tombstone != TombstoneFlag::kByName && options.name.empty())
    return "tombstone needs a name";
  if (!std::ranges::all_of(options.uid, is_uid_character))
    return "uid may have only the characters A-Z a-z 0-9 -";

  if (options.latest && options.order_key.empty()) return "latest needs a key";
  if (options.latest && options.parent) return "a child cannot have the option latest";
  if (options.max_delay != Millis(0) && !options.latest) return "max_delay needs the option latest";
  if (options.max_delay != Millis(0) && options.not_before.ms != 0)
    return "max_delay bounds a delay, not a not_before";

  if (std::ranges::count(options.after, options.parent) > 0)
    return "after names the task's own parent, which waits for its children";
  if (static_cast<bool>(options.parent) != static_cast<bool>(options.parent_token))
    return "a child must name its parent and the token of the parent's claim";
  if (options.with_completion && !options.parent) return "with_completion needs a parent";
  if (options.over_limit && !options.parent) return "over_limit needs a parent";
  if (options.awaited && !options.parent) return "awaited needs a parent";
  if (options.awaited && !options.key.empty())
    return "an awaited child cannot have an idempotency key, which may name another task";
  return nullptr;
}

}  // namespace

Status validate_task_options(const TaskOptions& options) {
  Status status;
  for_each_set_option(options, [&status](const TaskOption& option, const auto& value) {
    if (status.ok()) status = check_option(option, value);
  });
  if (!status.ok()) return status;
  const char* rule = broken_rule(options);
  return rule == nullptr ? Status() : invalid(rule);
}

}  // namespace baton
