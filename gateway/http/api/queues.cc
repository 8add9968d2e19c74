// Queues: their counts, past and settings, pauses, purges.

#include <algorithm>
#include <type_traits>
#include <utility>
#include <vector>

#include "client/admin/foresight.h"
#include "common/base/text/duration_text.h"
#include "common/base/text/setting_text.h"
#include "common/base/text/time_text.h"
#include "gateway/http/api/call.h"
#include "gateway/http/api/task_fields.h"

namespace baton::http {
namespace {

struct Setting {
  std::string name;  // "max_attempts"
  std::string key;   // "maxAttempts"
  bool is_duration;
  bool is_time;
};

std::string camel_case(std::string name) {
  for (std::size_t at = 0; (at = name.find('_', at)) != std::string::npos;) {
    name.replace(at, 2, 1, static_cast<char>(name[at + 1] - 'a' + 'A'));
  }
  return name;
}

const std::vector<Setting>& all_settings() {
  static const std::vector<Setting> kSettings = [] {
    std::vector<Setting> settings;
    for_each_setting([&]<class T>(const char* name, T QueueSettings::*, auto) {
      settings.push_back(
          {name, camel_case(name), std::is_same_v<T, Millis>, std::is_same_v<T, WallTime>});
    });
    return settings;
  }();
  return kSettings;
}

Status read_setting(const Setting& setting, std::string_view given, WallTime now,
                    QueueChange& change) {
  std::string text = lower_case(trimmed(given));
  if (text != "default" && setting.is_duration) {
    BATON_ASSIGN_OR_RETURN(const Millis duration, parse_typed_duration(given));
    text = to_text(duration);
  } else if (text != "default" && setting.is_time) {
    BATON_ASSIGN_OR_RETURN(const WallTime time, parse_typed_time(given));
    text = rfc3339(time.ms);
  } else if (const auto count = parse_typed_count(given)) {
    text = std::to_string(*count);
  } else if (text != "default" && setting.name.ends_with("_bytes")) {
    text = trimmed(given);  // "64MiB" keeps its capitals
  }
  BATON_RETURN_IF_ERROR(set_setting(change, setting.name, text, now));
  // As in answers, a number is only the count.
  if (setting.name == "max_rate_per_fair_key" && parse_typed_count(given).value_or(0) != 0)
    change.max_rate_per_fair_key_period.reset();
  return {};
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
      .text("flow", to_string(queue.flow));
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
  for_each_setting([&]<class T>(const char* name, T QueueSettings::* member, auto) {
    const std::string key = camel_case(name);
    const T& value = queue.settings.*member;
    if constexpr (std::is_same_v<T, Millis>) {
      json.seconds(key, value);
    } else if constexpr (std::is_same_v<T, WallTime>) {
      json.time(key, value);
    } else if constexpr (std::is_same_v<T, bool>) {
      json.flag(key, value);
    } else if constexpr (std::is_enum_v<T>) {
      json.text(key, setting_text(all, name));
    } else {
      json.number(key, std::min<std::uint64_t>(value, INT64_MAX));  // the API's integers are signed
    }
  });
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
  std::vector<std::pair<const Setting*, std::string>> values;
  for (const Setting& setting : all_settings()) {
    if (auto given = call.fields.word(setting.key))
      values.emplace_back(&setting, std::move(*given));
  }
  // A rate such as "100/min" goes last, to replace the count and period that a caller writes back.
  std::ranges::sort(values, {}, [](const auto& value) {
    return std::pair(value.second.find('/') != std::string::npos, value.first);
  });
  for (const auto& [setting, given] : values)
    call.fields.judge(setting->key, read_setting(*setting, given, call.now(), change));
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
