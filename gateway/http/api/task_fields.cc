#include "gateway/http/api/task_fields.h"

#include <algorithm>

#include "common/base/labels.h"
#include "common/base/text/utf8.h"
#include "gateway/http/api/task_headers.h"
#include "gateway/http/problem.h"

namespace baton::http {
namespace {

constexpr std::string_view kPolicyWords[] = {"fail", "ignore", "wait"};

}  // namespace

std::string checked_text(Fields& fields, Fields::Name name, std::optional<std::string> value) {
  if (!value) return {};
  if (value->size() > kTaskTextBytesMax)
    fields.judge(name, wrong("it has more than 200 bytes in UTF-8"));
  if (!is_utf8(*value)) fields.judge(name, wrong("it is not UTF-8"));
  return std::move(*value);
}

FailurePolicy read_policy(Fields& fields, Fields::Name name) {
  const auto chosen = fields.choice(name, kPolicyWords);
  return chosen ? static_cast<FailurePolicy>(*chosen + 1) : FailurePolicy::kDefault;
}

TaskOptions read_task_options(Fields& fields) {
  const auto short_text = [&](Fields::Name name) {
    return checked_text(fields, name, fields.text(name));
  };
  const auto key = [&](Fields::Name name) { return checked_text(fields, name, fields.word(name)); };
  const auto span = [&](Fields::Name name) {
    return fields.duration(name, kTaskSpanMax).value_or(Millis(0));
  };
  // In the options 0 means "as the queue has it", so the shortest backoff is a millisecond.
  const auto backoff = [&](Fields::Name name) {
    const auto given = fields.duration(name, kTaskSpanMax);
    return given ? std::max(*given, Millis(1)) : Millis(0);
  };

  TaskOptions options;
  options.name = short_text("taskName");
  options.type = short_text("taskType");
  options.labels = fields.list("labels", kTaskLabelsMax);
  fields.judge("labels", validate_labels(options.labels, kTaskLabelsMax));
  options.key = key("requestId");
  options.priority =
      fields.number("priority", kPriorityMin, kPriorityMax).value_or(kPriorityDefault);
  options.attempt_timeout = span("executionTimeout");
  if (const auto retries = fields.number("retryCount", 0, kMaxAttemptsMax - 1)) {
    // Set all three limits, or a lower limit of the queue would end the task sooner.
    options.max_total_attempts = options.max_attempts = options.max_expiries = *retries + 1;
  }
  for (const auto& [name, limit] : {std::pair("maxAttempts", &options.max_attempts),
                                    std::pair("maxExpiries", &options.max_expiries),
                                    std::pair("maxTotalAttempts", &options.max_total_attempts)})
    *limit = fields.number(name, 1, kMaxAttemptsMax).value_or(*limit);
  options.delay = span("delay");
  options.not_before = fields.time("runAt").value_or(WallTime());
  if (options.delay > Millis(0) && options.not_before.ms != 0)
    fields.judge("runAt", wrong("give either this field or delay, not both"));
  if (options.not_before.ms < 0 || options.not_before > kNotBeforeMax)
    fields.judge("runAt", wrong("it is outside the years 1970 to 2200"));
  options.time_to_live = span("ttl");
  options.wait_timeout = span("waitTimeout");
  options.total_timeout = span("totalTimeout");
  options.backoff_min = backoff("backoffMin");
  options.backoff_max = backoff("backoffMax");
  options.headers = read_text_headers(fields);
  options.order_key = key("orderKey");
  if (const std::string latest = key("latest"); !latest.empty()) {
    fields.require(options.order_key.empty() || options.order_key == latest,
                   "latest is the task's ordering key, so it excludes another orderKey");
    options.order_key = latest;
    options.latest = true;
  }
  options.max_delay = span("maxDelay");
  options.fair_key = key("fairKey");
  options.fair_weight = fields.number("fairWeight", 1, kWeightMax).value_or(0);
  options.after = fields.tasks("after", kAfterMax);
  options.on_failed = read_policy(fields, "onFailed");
  options.parent = fields.task("parent");
  if (const auto token = fields.word("parentToken"))
    options.parent_token = fields.judged("parentToken", parse_token(*token)).value_or(Token());
  options.with_completion = fields.flag("withCompletion").value_or(false);
  options.awaited = fields.flag("awaited").value_or(false);
  return options;
}

JsonWriter& write_task_options(JsonWriter& json, const TaskOptions& options) {
  const auto count = [&](JsonWriter::Key key, std::uint32_t value) {
    if (value != 0) json.number(key, value);
  };
  const auto span = [&](JsonWriter::Key key, Millis value) {
    if (value != Millis(0)) json.seconds(key, value);
  };
  json.text_if_any("taskName", options.name)
      .text_if_any("orderKey", options.order_key)
      .text_if_any("taskType", options.type)
      .text_if_any("requestId", options.key)
      .text_if_any("fairKey", options.fair_key)
      .time("runAt", options.not_before)
      .id("parent", options.parent.value())
      .id("retryOf", options.retry_of.value())
      .number("priority", options.priority);
  count("maxAttempts", options.max_attempts);
  count("maxExpiries", options.max_expiries);
  count("maxTotalAttempts", options.max_total_attempts);
  count("fairWeight", options.fair_weight);
  span("executionTimeout", options.attempt_timeout);
  span("delay", options.delay);
  span("maxDelay", options.max_delay);
  span("ttl", options.time_to_live);
  span("waitTimeout", options.wait_timeout);
  span("totalTimeout", options.total_timeout);
  span("backoffMin", options.backoff_min);
  span("backoffMax", options.backoff_max);
  if (!options.after.empty()) {
    json.list("after");
    for (const TaskId task : options.after) json.id({}, task.value());
    json.end();
  }
  if (options.on_failed != FailurePolicy::kDefault && options.on_failed <= FailurePolicy::kWait)
    json.text("onFailed", kPolicyWords[static_cast<std::size_t>(options.on_failed) - 1]);
  if (options.with_completion) json.flag("withCompletion", true);
  if (options.awaited) json.flag("awaited", true);
  if (options.latest) json.text("latest", options.order_key);
  return write_text_headers(json, options.headers);
}

}  // namespace baton::http
