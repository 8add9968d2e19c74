#include "common/base/task_options.h"

#include <algorithm>
#include <utility>

#include "common/base/labels.h"
#include "common/base/text/utf8.h"

namespace baton {
namespace {

Status invalid(std::string text) { return {ErrorCode::kInvalidArgument, std::move(text)}; }

Status check_span(const char* what, Millis span) {
  if (span >= Millis(0) && span <= kTaskSpanMax) return {};
  return invalid(std::string(what) + " of " + std::to_string(span.count()) +
                 " ms is outside 0 to 10 years");
}

Status check_text(const char* what, const std::string& text, bool printable) {
  if (text.size() > kTaskTextBytesMax) {
    return invalid(std::string(what) + " has " + std::to_string(text.size()) +
                   " bytes, the limit is " + std::to_string(kTaskTextBytesMax));
  }
  if (printable && !is_utf8(text)) return invalid(std::string(what) + " is not UTF-8");
  return {};
}

Status check_numbers(const TaskOptions& options) {
  if (options.priority < kPriorityMin || options.priority > kPriorityMax)
    return invalid("priority " + std::to_string(options.priority) + " is outside 1 to 10");
  if (options.max_attempts > kMaxAttemptsMax)
    return invalid("max_attempts " + std::to_string(options.max_attempts) +
                   " is outside 1 to 1,000");
  if (options.max_expiries > kMaxAttemptsMax)
    return invalid("max_expiries " + std::to_string(options.max_expiries) +
                   " is outside 1 to 1,000");
  if (options.max_total_attempts > kMaxAttemptsMax)
    return invalid("max_total_attempts " + std::to_string(options.max_total_attempts) +
                   " is outside 1 to 1,000");
  if (options.fair_weight > kWeightMax)
    return invalid("fair_weight " + std::to_string(options.fair_weight) + " is outside 1 to 100");
  if (options.on_failed > FailurePolicy::kWait) return invalid("on_failed is not a valid policy");
  return {};
}

Status check_times(const TaskOptions& options) {
  BATON_RETURN_IF_ERROR(check_span("delay", options.delay));
  BATON_RETURN_IF_ERROR(check_span("time_to_live", options.time_to_live));
  BATON_RETURN_IF_ERROR(check_span("wait_timeout", options.wait_timeout));
  BATON_RETURN_IF_ERROR(check_span("attempt_timeout", options.attempt_timeout));
  BATON_RETURN_IF_ERROR(check_span("total_timeout", options.total_timeout));
  BATON_RETURN_IF_ERROR(check_span("backoff_min", options.backoff_min));
  BATON_RETURN_IF_ERROR(check_span("backoff_max", options.backoff_max));
  if (options.backoff_max != Millis(0) && options.backoff_min > options.backoff_max)
    return invalid("backoff_min is longer than backoff_max");
  if (options.not_before.ms < 0 || options.not_before.ms > kNotBeforeMax.ms)
    return invalid("not_before is outside the years 1970 to 2200");
  if (options.delay > Millis(0) && options.not_before.ms != 0)
    return invalid("a task has a delay or a not_before, not both");
  return {};
}

Status check_latest(const TaskOptions& options) {
  if (options.latest && options.order_key.empty()) return invalid("latest needs a key");
  if (options.latest && options.parent) return invalid("a child cannot have the option latest");
  if (options.max_delay == Millis(0)) return {};
  if (!options.latest) return invalid("max_delay needs the option latest");
  if (options.not_before.ms != 0) return invalid("max_delay bounds a delay, not a not_before");
  return check_span("max_delay", options.max_delay);
}

Status check_links(const TaskOptions& options) {
  if (options.after.size() > kAfterMax) return invalid("after names more than 16 tasks");
  for (const TaskId task : options.after) {
    if (!task.valid()) return invalid("after names a task that cannot exist");
    if (std::count(options.after.begin(), options.after.end(), task) > 1)
      return invalid("after names a task twice");
    if (task == options.parent)
      return invalid("after names the task's own parent, which waits for its children");
  }
  if (options.parent && !options.parent.valid())
    return invalid("parent names a task that cannot exist");
  if (static_cast<bool>(options.parent) != static_cast<bool>(options.parent_token))
    return invalid("a child must name its parent and the token of the parent's claim");
  if (options.with_completion && !options.parent) return invalid("with_completion needs a parent");
  if (options.awaited && !options.parent) return invalid("awaited needs a parent");
  if (options.awaited && !options.key.empty())
    return invalid("an awaited child cannot have an idempotency key, which may name another task");
  if (options.retry_of && !options.retry_of.valid())
    return invalid("retry_of names a task that cannot exist");
  return {};
}

}  // namespace

Status validate_task_options(const TaskOptions& options) {
  BATON_RETURN_IF_ERROR(check_numbers(options));
  BATON_RETURN_IF_ERROR(check_times(options));
  BATON_RETURN_IF_ERROR(check_text("key", options.key, false));
  BATON_RETURN_IF_ERROR(check_text("order_key", options.order_key, true));
  BATON_RETURN_IF_ERROR(check_text("fair_key", options.fair_key, true));
  BATON_RETURN_IF_ERROR(check_text("type", options.type, true));
  BATON_RETURN_IF_ERROR(check_text("name", options.name, true));
  BATON_RETURN_IF_ERROR(validate_labels(options.labels, kTaskLabelsMax));
  if (options.headers.size() > kHeadersBytesMax) {
    return invalid("headers have " + std::to_string(options.headers.size()) +
                   " bytes, the limit is 192 KiB");
  }
  BATON_RETURN_IF_ERROR(check_latest(options));
  return check_links(options);
}

bool is_tombstone_name(std::string_view name) {
  constexpr std::string_view kEnd = " deleted";
  if (!name.ends_with(kEnd)) return false;
  name.remove_suffix(kEnd.size());
  const std::size_t at = name.find_last_not_of("0123456789");
  return at != std::string_view::npos && name[at] == '@' && at + 1 < name.size();
}

}  // namespace baton
