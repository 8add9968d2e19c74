// Queues: their counts, past and settings, pauses, purges.

#include <algorithm>
#include <utility>
#include <vector>

#include "client/admin/foresight.h"
#include "common/base/options/setting_rows.h"
#include "common/base/options/setting_text.h"
#include "common/base/text/duration_text.h"
#include "common/base/text/time_text.h"
#include "gateway/http/api/call.h"
#include "gateway/http/api/task_fields.h"

namespace baton::http {
namespace {

Status read_setting(const SettingRow& setting, std::string_view given, WallTime now,
                    QueueChange& change) {
  std::string text = lower_case(trimmed(given));
  if (text != "default" && setting.type.kind == ValueKind::kDuration) {
    BATON_ASSIGN_OR_RETURN(const Millis duration, parse_typed_duration(given));
    text = to_text(duration);
  } else if (text != "default" && setting.type.kind == ValueKind::kTime) {
    BATON_ASSIGN_OR_RETURN(const WallTime time, parse_typed_time(given));
    text = rfc3339(time.ms);
  } else if (const auto count = parse_typed_count(given)) {
    text = std::to_string(*count);
  } else if (text != "default" && setting.type.kind == ValueKind::kSize) {
    text = trimmed(given);  // A refusal quotes the size as it was written.
  }
  BATON_RETURN_IF_ERROR(set_setting(change, setting.name, text, now));
  // As in answers, a number is only the count.
  if (setting.name == "max_rate_per_fair_key" && parse_typed_count(given).value_or(0) != 0)
    change.max_rate_per_fair_key_period.reset();
  return {};
}

// Returns the name that the setting has in this API, or nothing if the limit is unknown.
std::string_view name_of(client::ResultsLimit limit) {
  if (limit == client::ResultsLimit::kFinishedMax) return "finishedMax";
  const SettingRow* setting = find_setting(to_string(limit));
  return setting == nullptr ? std::string_view() : setting->rest;
}

JsonWriter& write_queue(JsonWriter& json, const client::QueueInfo& queue) {
  json.text("name", queue.name)
      .number("ready", queue.ready)
      .number("delayed", queue.delayed)
      .number("retrying", queue.retrying)
      .number("claimed", queue.claimed)
      .number("held", queue.held)
      .number("blocked", queue.blocked)
      .number("suspended", queue.suspended)
      .number("dead", queue.dead)
      .number("quarantined", queue.quarantined)
      .number("created", queue.created)
      .number("done", queue.done)
      .number("cancelled", queue.cancelled)
      .number("bytes", queue.bytes)
      .number("waitingWorkers", queue.waiting)
      .flag("paused", queue.paused)
      .number("demand", queue.claimed + (queue.paused ? 0 : queue.ready))
      .seconds("oldestReadyAge", queue.oldest_ready)
      .number("failedAttempts", queue.failed_attempts)
      .number("timedOutAttempts", queue.timed_out_attempts)
      .number("failuresInARow", queue.failures_in_a_row)
      .text("flow", to_string(queue.flow))
      .seconds("keysReachBack", queue.key_window);
  if (const std::string_view limit = name_of(queue.results_limit); !limit.empty())
    json.seconds("resultsReachBack", queue.results_reach).text("resultsLimitedBy", limit);
  if (queue.flow != client::QueueFlow::kFlowing) {
    json.object("stalled").seconds("duration", queue.stalled_for);
    if (queue.stalled_task) {
      json.id("taskId", queue.stalled_task.value())
          .text("because", to_string(queue.stalled_because))
          .text("reason", queue.stalled_reason);
    }
    json.end();
  }
  if (!queue.has_failure()) return json;
  return json.object("lastFailure")
      .text("reason", queue.last_failure)
      .seconds("age", queue.last_failure_age)
      .end();
}

void write_queue_page(JsonWriter& json, const client::QueuePage& page) {
  json.list("queues");
  for (const client::QueueInfo& queue : page.queues) write_queue(json.object(), queue).end();
  json.end().text_if_any("next", page.next);
}

void write_queue_detail(JsonWriter& json, const client::QueueDetail& queue) {
  write_queue(json, queue.info).object("settings");
  const QueueChange all = change_to(queue.settings);
  for (const SettingRow& row : setting_rows()) {
    const std::uint64_t number = row.get(all).value_or(0);
    if (row.type.kind == ValueKind::kDuration) {
      json.seconds(row.rest, from_scalar<Millis>(number));
    } else if (row.type.kind == ValueKind::kTime) {
      json.time(row.rest, from_scalar<WallTime>(number));
    } else if (row.type.kind == ValueKind::kBoolean) {
      json.flag(row.rest, number != 0);
    } else if (row.type.kind == ValueKind::kChoice) {
      json.text(row.rest, scalar_text(row.type, number));
    } else {
      json.number(row.rest,
                  std::min<std::uint64_t>(number, INT64_MAX));  // the API's integers are signed
    }
  }
}

void write_past(JsonWriter& json, const client::Past& past) {
  json.time("end", past.end).seconds("step", past.step).seconds("lastStep", past.last_step);
  const auto write = [&](JsonWriter::Key key, std::uint64_t client::PastStep::* figure) {
    json.list(key);
    for (const client::PastStep& step : past.steps) json.number({}, step.*figure);
    json.end();
  };
  write("created", &client::PastStep::created);
  write("done", &client::PastStep::done);
  write("failed", &client::PastStep::failed);
  write("waiting", &client::PastStep::waiting);
  write("running", &client::PastStep::running);
  write("blocked", &client::PastStep::blocked);
}

void change_and_show(const Reply& reply, const std::string& queue, const QueueChange& change) {
  reply.cluster.admin().set_queue(queue, change, kAskTimeout, [reply, queue](const Status& status) {
    if (reply.passes(status))
      reply.cluster.admin().show_queue(queue, kAskTimeout, reply.with(write_queue_detail));
  });
}

// A mistyped name must not make a new queue and pause that one.
Status change_existing(Call& call, QueueChange change) {
  BATON_RETURN_IF_ERROR(call.fields.check());
  BATON_RETURN_IF_ERROR(settle_change(change, call.now()));
  call.admin().show_queue(
      call.name, kAskTimeout,
      [reply = call.reply, queue = call.name, change](const Result<client::QueueDetail>& found) {
        if (reply.passes(found.status())) change_and_show(reply, queue, change);
      });
  return {};
}

}  // namespace

Status list_queues(Call& call) {
  const std::string prefix = checked_text(call.fields, "prefix", call.fields.text("prefix"));
  const Paging paging(call.fields);
  BATON_RETURN_IF_ERROR(call.fields.check());
  call.admin().list_queues(prefix, paging.limit, paging.cursor, kAskTimeout,
                           call.reply.with(write_queue_page));
  return {};
}

Status show_queue(Call& call) {
  BATON_RETURN_IF_ERROR(call.fields.check());
  call.admin().show_queue(call.name, kAskTimeout, call.reply.with(write_queue_detail));
  return {};
}

Status show_past(Call& call) {
  constexpr std::string_view kSpans[] = {"hour", "day"};  // In the order of PastSpan.
  const std::string queue = call.fields.queue().value_or("");
  const auto span = static_cast<client::PastSpan>(call.fields.choice("span", kSpans).value_or(0));
  BATON_RETURN_IF_ERROR(call.fields.check());
  call.admin().show_past(queue, span, kAskTimeout, call.reply.with(write_past));
  return {};
}

Status set_queue(Call& call) {
  QueueChange change;
  std::vector<std::pair<const SettingRow*, std::string>> values;
  for (const SettingRow& setting : setting_rows()) {
    if (auto given = call.fields.word(setting.rest))
      values.emplace_back(&setting, std::move(*given));
  }
  // A rate such as "100/min" goes last, to replace the count and period that a caller writes back.
  std::ranges::sort(values, {}, [](const auto& value) {
    return std::pair(value.second.find('/') != std::string::npos, value.first);
  });
  for (const auto& [setting, given] : values)
    call.fields.judge(setting->rest, read_setting(*setting, given, call.now(), change));
  BATON_RETURN_IF_ERROR(call.fields.check());
  BATON_RETURN_IF_ERROR(settle_change(change, call.now()));
  change_and_show(call.reply, call.name, change);
  return {};
}

Status remove_queue(Call& call) {
  BATON_RETURN_IF_ERROR(call.fields.check());
  call.admin().remove_queue(call.name, kAskTimeout, call.reply.with_nothing());
  return {};
}

Status pause_queue(Call& call) {
  const auto length = call.fields.duration("for", kTaskSpanMax);
  auto until = call.fields.time("until");
  if (length && until)
    call.fields.judge("until", wrong("give either this field or 'for', not both"));
  if (length) until = WallTime{call.now().ms + length->count()};
  return change_existing(
      call, {.paused = true, .paused_until = until.value_or(WallTime()), .paused_for = length});
}

Status resume_queue(Call& call) {
  return change_existing(call, {.paused = false, .paused_until = WallTime()});
}

Status purge_queue(Call& call) {
  const bool dry_run = call.fields.flag("dryRun").value_or(false);
  BATON_RETURN_IF_ERROR(call.fields.check());
  const auto write_count = [dry_run](JsonWriter& json, std::uint64_t tasks) {
    json.number("tasks", tasks).flag("dryRun", dry_run);
  };
  if (!dry_run) {
    call.admin().purge_queue(call.name, kAskTimeout, call.reply.with(write_count));
    return {};
  }
  call.admin().show_queue(
      call.name, kAskTimeout,
      call.reply.with([write_count](JsonWriter& json, const client::QueueDetail& detail) {
        write_count(json, client::foresee_purge(detail.info));
      }));
  return {};
}

}  // namespace baton::http
