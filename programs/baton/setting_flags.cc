#include "programs/baton/setting_flags.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <type_traits>
#include <utility>

#include "common/base/text/time_text.h"

namespace baton::commands {
namespace {

constexpr std::array<std::pair<std::string_view, std::string_view>, 35> kHelp = {{
    {"lease", "how long a claim lasts without a heartbeat, unless the worker sets its own lease"},
    {"max_attempts", "a task is dead after this many failures"},
    {"max_expiries", "a task is dead after this many interrupted attempts, such as expired leases"},
    {"backoff_min", "delay before the second attempt"},
    {"backoff_max", "longest delay between attempts"},
    {"backoff_factor_percent", "growth of the delay per attempt; 200 doubles it"},
    {"backoff_jitter_percent", "each delay is shortened at random by up to this percentage"},
    {"keep", "which finished tasks to keep: none, those with results, or all with their payload"},
    {"keep_age", "keep finished tasks for at most this long"},
    {"keep_count", "keep at most this many finished tasks"},
    {"keep_bytes", "keep at most this many bytes of finished tasks; 0: no limit"},
    {"max_tasks", "maximum number of unfinished tasks; 0: no limit"},
    {"max_bytes", "maximum total payload size of unfinished tasks; 0: no limit"},
    {"max_in_flight", "maximum concurrent claims; 0: no limit"},
    {"max_per_fair_key", "maximum concurrent claims per fairness key; 0: no limit"},
    {"max_rate", "maximum rate of new claims, such as 50/s, 100/min or 5000/h; 0: no limit"},
    {"max_rate_per_fair_key",
     "maximum rate of new claims per fairness key, such as 5/s; 0: no limit"},
    {"ordered", "run one task at a time, in order"},
    {"paused", "hand out no tasks"},
    {"paused_until", "pause until this time or for this duration; 0: until the queue is resumed"},
    {"weight", "this queue's share when a worker takes tasks from several queues"},
    {"ageing",
     "a lower priority gets a turn after this many tasks per level of difference; 0: never"},
    {"key_window", "how long an idempotency key is remembered"},
    {"key_count", "maximum number of idempotency keys remembered"},
    {"on_uncertain", "after an interrupted attempt: retry the task, or hold it for an operator"},
    {"on_dead",
     "when a task with an ordering key dies: run the key's next task, or wait for an operator"},
    {"time_to_live",
     "cancel a task not claimed within this time, unless it sets its own; 0: never"},
    {"wait_timeout",
     "a task is dead after being ready this long, unless it sets its own; 0: never"},
    {"attempt_timeout", "time limit of one attempt, unless the task sets its own"},
    {"total_timeout",
     "a task is dead if unfinished after this long, unless it sets its own; 0: never"},
    {"output_bytes", "how much of a command's output to keep as its result"},
    {"cut_off",
     "whether `baton consume` and C++ workers stop or finish a task when the cluster is "
     "unreachable for longer than the lease"},
    {"failed_keys",
     "whether a dead, cancelled or quarantined task keeps its idempotency key or frees it"},
    {"strategy", "which of several waiting agents or workers gets a task"},
    {"log_bytes", "how much of an attempt's log to keep; beyond that, the middle is left out"},
}};

// Returns the rate whose flag and text include this count or period, or else an empty string.
std::string_view rate_with_part(std::string_view name) {
  if (name == "max_rate_count" || name == "max_rate_period") return "max_rate";
  return name == "max_rate_per_fair_key_period" ? "max_rate_per_fair_key" : "";
}

template <class T>
void put_json(Json& object, const std::string& name, const T& value) {
  object[name] = value;
}
void put_json(Json& object, const std::string& name, Millis value) {
  object[name + "_ms"] = value.count();
}
void put_json(Json& object, const std::string& name, WallTime value) {
  object[name] = value.ms == 0 ? Json() : Json(rfc3339(value.ms));
}

// ---- flags ------------------------------------------------------------------------------------

std::string flag_of(std::string_view name) {
  std::string flag = "--" + std::string(name);
  std::ranges::replace(flag, '_', '-');
  return flag == "--time-to-live" ? flag + ",--ttl" : flag;
}

// Parses a range such as "1s..5m".
Status set_backoff(QueueChange& change, std::string_view text) {
  const std::size_t dots = text.find("..");
  if (dots == std::string_view::npos)
    return {ErrorCode::kInvalidArgument, "expected MIN..MAX, such as 1s..5m"};
  BATON_RETURN_IF_ERROR(set_setting(change, "backoff_min", text.substr(0, dots), WallTime()));
  return set_setting(change, "backoff_max", text.substr(dots + 2), WallTime());
}

void throw_unless_ok(const std::string& flag, const Status& status) {
  if (!status.ok()) throw CLI::ValidationError(flag, status.message());
}

}  // namespace

std::string_view setting_help(std::string_view name) {
  const auto* found =
      std::ranges::find(kHelp, name, &std::pair<std::string_view, std::string_view>::first);
  return found == kHelp.end() ? std::string_view() : found->second;
}

void add_setting_flags(CLI::App& command, QueueChange& change, std::function<WallTime()> clock) {
  const QueueChange usual = change_to(QueueSettings());
  for_each_setting([&](const char* name, auto, auto) {
    if (!rate_with_part(name).empty()) return;
    const std::string flag = flag_of(name);
    command
        .add_option_function<std::string>(
            flag,
            [&change, name, flag, clock](const std::string& text) {
              throw_unless_ok(flag, set_setting(change, name, text, clock()));
            },
            std::string(setting_help(name)) + " (default " + setting_text(usual, name) + ")")
        ->type_name(setting_form(name));
  });
  command
      .add_option_function<std::string>(
          "--backoff",
          [&change](const std::string& text) {
            throw_unless_ok("--backoff", set_backoff(change, text));
          },
          "--backoff-min and --backoff-max together")
      ->type_name("MIN..MAX")
      ->excludes(command.get_option("--backoff-min"))
      ->excludes(command.get_option("--backoff-max"));
}

Json settings_text(const QueueChange& change) {
  Json object = Json::object();
  for_each_setting([&](const char* name, auto, auto wanted) {
    if (change.*wanted && !object.contains(std::string(rate_with_part(name))))
      object[name] = setting_text(change, name);
  });
  return object;
}

Json settings_json(const QueueChange& change) {
  Json object = Json::object();
  for_each_setting([&](const char* name, auto, auto wanted) {
    if (!(change.*wanted)) return;
    if constexpr (std::is_enum_v<std::remove_cvref_t<decltype(*(change.*wanted))>>) {
      object[name] = setting_text(change, name);
    } else {
      put_json(object, name, *(change.*wanted));
    }
  });
  return object;
}

}  // namespace baton::commands
