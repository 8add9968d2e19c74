#include "client/commands/setting_flags.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <type_traits>
#include <utility>

#include "common/base/time_text.h"

namespace baton::commands {
namespace {

constexpr std::array<std::pair<std::string_view, std::string_view>, 32> kHelp = {{
    {"lease", "how long a claim outlives a consumer that was cut off and states no lease"},
    {"max_attempts", "failures until a task is dead"},
    {"max_expiries", "attempts that were cut off until it is"},
    {"backoff_min", "before the second attempt"},
    {"backoff_max", "before any attempt"},
    {"backoff_factor_percent", "growth from one attempt to the next: 200 doubles"},
    {"backoff_jitter_percent", "so much of a backoff is random"},
    {"keep", "finished tasks that are kept: none, those with results, or all with their payload"},
    {"keep_age", "finished tasks: until they are older"},
    {"keep_count", "finished tasks: until there are more"},
    {"keep_bytes", "finished tasks: until they take more; 0: no limit"},
    {"max_tasks", "unfinished tasks in the queue; 0: no limit"},
    {"max_bytes", "of their payloads; 0: no limit"},
    {"max_in_flight", "claims at once; 0: no limit"},
    {"max_per_fair_key", "claims at once of one fairness key; 0: no limit"},
    {"max_rate", "claims begun in a second; 0: no limit"},
    {"ordered", "one task at a time, in order"},
    {"paused", "no task is handed out"},
    {"paused_until", "paused until then, a time or so long from now; 0: a pause has no end"},
    {"weight", "share beside the other queues of one consumer"},
    {"ageing", "a priority takes its turn after so many grants of each above it; 0: never"},
    {"key_window", "how long an idempotency key is remembered"},
    {"key_count", "how many at most"},
    {"on_uncertain", "an attempt that was cut off: runs again, or is held for a person"},
    {"on_dead", "a dead task's ordering key: goes on, or waits for a person"},
    {"time_to_live",
     "cancelled when nobody has claimed it by then, unless the task says; 0: never"},
    {"wait_timeout", "dead when it was ready for so long, unless the task says; 0: never"},
    {"attempt_timeout", "one claim lasts no longer, unless the task says"},
    {"total_timeout", "dead when it has not finished by then, unless the task says; 0: never"},
    {"output_bytes", "so much of a command's output is kept as its result"},
    {"cut_off", "a consumer that the cluster cannot reach: stops its work, or finishes it"},
    {"failed_keys", "a new task may have the idempotency key of one that ended badly: free"},
}};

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
    return {ErrorCode::kInvalidArgument, "want MIN..MAX, such as 1s..5m"};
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
    if (change.*wanted) object[name] = setting_text(change, name);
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
