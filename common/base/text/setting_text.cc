#include "common/base/text/setting_text.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cstdint>
#include <optional>
#include <span>
#include <type_traits>
#include <utility>
#include <vector>

#include "common/base/strategies.h"
#include "common/base/text/duration_text.h"
#include "common/base/text/time_text.h"

namespace baton {
namespace {

constexpr std::array<std::string_view, 3> kKeepNames = {"none", "results", "all"};
constexpr std::array<std::string_view, 2> kUncertainNames = {"retry", "hold"};
constexpr std::array<std::string_view, 2> kDeadNames = {"release", "hold"};
constexpr std::array<std::string_view, 2> kCutOffNames = {"stop", "finish"};
constexpr std::array<std::string_view, 2> kFailedKeysNames = {"keep", "free"};

Status bad_setting(std::string text) { return {ErrorCode::kInvalidArgument, std::move(text)}; }

// ---- syntax, parsing and formatting for each value type ----

std::vector<std::string_view> strategy_names() {
  std::vector<std::string_view> names;
  for (const NamedStrategy& strategy : strategies()) names.push_back(strategy.name);
  return names;
}

std::string joined(std::span<const std::string_view> names, const char* between) {
  std::string all;
  for (const std::string_view name : names) all += (all.empty() ? "" : between) + std::string(name);
  return all;
}

template <class Enum>
Status parse_name(std::string_view text, std::span<const std::string_view> names, Enum& to) {
  const auto found = std::ranges::find(names, text);
  if (found == names.end())
    return bad_setting("'" + std::string(text) + "' is not one of " + joined(names, ", "));
  to = static_cast<Enum>(found - names.begin());
  return {};
}

bool is_size(std::string_view name) { return name.ends_with("_bytes"); }

template <class T>
std::string form_of(std::string_view name, const T&) {
  return is_size(name) ? "SIZE" : "N";
}
std::string form_of(std::string_view, Millis) { return "DURATION"; }
std::string form_of(std::string_view, WallTime) { return "TIME|+DURATION"; }
std::string form_of(std::string_view, bool) { return "true|false"; }
std::string form_of(std::string_view, KeepFinished) { return joined(kKeepNames, "|"); }
std::string form_of(std::string_view, OnUncertain) { return joined(kUncertainNames, "|"); }
std::string form_of(std::string_view, OnDead) { return joined(kDeadNames, "|"); }
std::string form_of(std::string_view, CutOff) { return joined(kCutOffNames, "|"); }
std::string form_of(std::string_view, FailedKeys) { return joined(kFailedKeysNames, "|"); }
std::string form_of(std::string_view, Strategy) { return joined(strategy_names(), "|"); }

Status parse_value(std::string_view, std::string_view text, Millis& to) {
  BATON_ASSIGN_OR_RETURN(to, parse_duration(text));
  return {};
}
Status parse_time(std::string_view text, WallTime now, WallTime& to) {
  if (text == "0") return to = WallTime(), Status();
  BATON_ASSIGN_OR_RETURN(to, parse_when(text, now));
  return {};
}
Status parse_value(std::string_view, std::string_view text, bool& to) {
  constexpr std::array<std::string_view, 8> kWords = {"true",  "yes", "on",  "1",
                                                      "false", "no",  "off", "0"};
  const auto* found = std::ranges::find(kWords, text);
  if (found == kWords.end())
    return bad_setting("'" + std::string(text) + "' is neither true nor false");
  to = found < kWords.begin() + kWords.size() / 2;
  return {};
}
Status parse_value(std::string_view, std::string_view text, KeepFinished& to) {
  return parse_name(text, kKeepNames, to);
}
Status parse_value(std::string_view, std::string_view text, OnUncertain& to) {
  return parse_name(text, kUncertainNames, to);
}
Status parse_value(std::string_view, std::string_view text, OnDead& to) {
  return parse_name(text, kDeadNames, to);
}
Status parse_value(std::string_view, std::string_view text, CutOff& to) {
  return parse_name(text, kCutOffNames, to);
}
Status parse_value(std::string_view, std::string_view text, FailedKeys& to) {
  return parse_name(text, kFailedKeysNames, to);
}
Status parse_value(std::string_view, std::string_view text, Strategy& to) {
  const std::vector<std::string_view> names = strategy_names();
  const auto meant = std::ranges::find(names, plain_strategy_name(text), plain_strategy_name);
  return parse_name(meant == names.end() ? text : *meant, names, to);
}
template <class T>
  requires std::is_same_v<T, std::uint32_t> || std::is_same_v<T, std::uint64_t>
Status parse_value(std::string_view name, std::string_view text, T& to) {
  if constexpr (std::is_same_v<T, std::uint64_t>) {
    if (is_size(name)) {
      BATON_ASSIGN_OR_RETURN(to, parse_bytes(text));
      return {};
    }
  }
  const char* end = text.data() + text.size();
  const auto [stopped, error] = std::from_chars(text.data(), end, to);
  if (error == std::errc() && stopped == end) return {};
  return bad_setting("'" + std::string(text) + "' is not a whole number, or is too large");
}

template <class T>
std::string text_of(std::string_view name, const T& value) {
  return is_size(name) && value != 0 ? bytes_text(value) : std::to_string(value);
}
std::string text_of(std::string_view, Millis value) { return to_text(value); }
std::string text_of(std::string_view, WallTime value) {
  return value.ms == 0 ? "0" : rfc3339(value.ms);
}
std::string text_of(std::string_view, bool value) { return value ? "true" : "false"; }
std::string text_of(std::string_view, KeepFinished value) {
  return std::string(kKeepNames.at(static_cast<std::size_t>(value)));
}
std::string text_of(std::string_view, OnUncertain value) {
  return std::string(kUncertainNames.at(static_cast<std::size_t>(value)));
}
std::string text_of(std::string_view, OnDead value) {
  return std::string(kDeadNames.at(static_cast<std::size_t>(value)));
}
std::string text_of(std::string_view, CutOff value) {
  return std::string(kCutOffNames.at(static_cast<std::size_t>(value)));
}
std::string text_of(std::string_view, FailedKeys value) {
  return std::string(kFailedKeysNames.at(static_cast<std::size_t>(value)));
}
// The cluster may know more strategies than this program.
std::string text_of(std::string_view, Strategy value) {
  const auto number = static_cast<std::size_t>(value);
  return number < strategies().size() ? std::string(strategies()[number].name)
                                      : std::to_string(number);
}

// ---- rates, which are a count and a period ----

struct Rate {
  std::uint32_t count = 0;
  std::optional<Millis> period;
};

bool is_rate(std::string_view name) {
  return name == "max_rate" || name == "max_rate_per_fair_key";
}

std::string_view without_blanks(std::string_view text) {
  constexpr std::string_view kBlanks = " \t\r\n";
  text.remove_prefix(std::min(text.find_first_not_of(kBlanks), text.size()));
  return text.substr(0, text.find_last_not_of(kBlanks) + 1);
}

// Parses a unit such as "min", or a duration such as "10s" or "15 minutes".
Result<Millis> parse_period(std::string_view text) {
  constexpr std::string_view kLongUnits[] = {"sec",     "second", "seconds", "min",   "minute",
                                             "minutes", "hr",     "hour",    "hours", "day"};
  const std::string_view number = text.substr(0, text.find_first_not_of("0123456789."));
  std::string_view unit = without_blanks(text.substr(number.size()));
  if (std::ranges::count(kLongUnits, unit) > 0) unit = unit.substr(0, 1);
  return parse_duration(std::string(number.empty() ? "1" : number).append(unit));
}

Result<Rate> parse_rate(std::string_view text) {
  Rate rate;
  if (text == "default") return rate;
  const std::size_t slash = text.find('/');
  if (const Status count = parse_value({}, without_blanks(text.substr(0, slash)), rate.count);
      !count.ok())
    return bad_setting(count.message() + ": write a rate like 5/s, 100/min or 5000/h");
  if (slash == std::string_view::npos) return rate;
  const Result<Millis> period = parse_period(without_blanks(text.substr(slash + 1)));
  if (!period.ok())
    return bad_setting("the period of a rate must be s, min, h, d, or a duration such as 10s");
  if (rate.count != 0) rate.period = period.value();
  return rate;
}

Status set_rate(QueueChange& change, std::string_view name, std::string_view text) {
  BATON_ASSIGN_OR_RETURN(const Rate rate, parse_rate(text));
  if (name == "max_rate_per_fair_key") {
    change.max_rate_per_fair_key = rate.count;
    change.max_rate_per_fair_key_period = rate.period.value_or(kRatePeriodMin);
  } else if (rate.period) {
    change.max_rate = rate_per_second(rate.count, *rate.period);
    change.max_rate_count = rate.count;
    change.max_rate_period = rate.period;
  } else {
    // It may be the rounded value that a script has read, which must leave the exact rate alone.
    change.max_rate = rate.count;
  }
  return {};
}

// Returns "100/min", or an empty string unless `name` is a limited rate that `change` gives in full.
std::string rate_text(const QueueChange& change, std::string_view name) {
  const bool of_queue = name == "max_rate";
  const auto count = of_queue ? change.max_rate_count : change.max_rate_per_fair_key;
  const auto period = of_queue ? change.max_rate_period : change.max_rate_per_fair_key_period;
  if (!is_rate(name) || !count || *count == 0 || !period) return {};
  if (of_queue && change.max_rate != rate_per_second(*count, *period)) return {};
  std::string unit = to_text(*period);
  if (unit.size() == 2 && unit.starts_with('1')) unit.erase(0, 1);
  return std::to_string(*count) + "/" + (unit == "m" ? "min" : unit);
}

// Validates paused_until, which implies `paused`.
Status settle_pause(QueueChange& change, WallTime now) {
  if (!change.paused_until || change.paused_until->ms == 0) return {};
  if (change.paused && !*change.paused)
    return bad_setting("paused_until cannot be combined with paused=false");
  if (*change.paused_until <= now) return bad_setting("paused_until is in the past");
  change.paused = true;
  return {};
}

}  // namespace

Status set_setting(QueueChange& change, std::string_view name, std::string_view text,
                   WallTime now) {
  if (is_rate(name)) return set_rate(change, name, text);
  Status status = bad_setting("no setting is called '" + std::string(name) + "'");
  for_each_setting([&](const char* candidate, auto setting, auto wanted) {
    if (name != candidate) return;
    auto value = QueueSettings().*setting;
    if (text == "default") {
      status = Status();
    } else if constexpr (std::is_same_v<decltype(value), WallTime>) {
      status = parse_time(text, now, value);
    } else {
      status = parse_value(name, text, value);
    }
    if (!status.ok()) return;
    change.*wanted = value;
    // Send a duration as a duration, because this machine's wall clock may be wrong.
    if constexpr (std::is_same_v<decltype(value), WallTime>)
      change.paused_for = value.ms == 0 ? std::nullopt : parse_from_now(text);
  });
  return status;
}

Status settle_change(QueueChange& change, WallTime now) {
  QueueSettings settings = changed(QueueSettings(), change);
  // If only one backoff bound is given, leave the comparison to the ledger, which knows the other.
  if (!change.backoff_max)
    settings.backoff_max = std::max(settings.backoff_max, settings.backoff_min);
  if (!change.backoff_min)
    settings.backoff_min = std::min(settings.backoff_min, settings.backoff_max);
  BATON_RETURN_IF_ERROR(validate_queue_settings(settings));
  return settle_pause(change, now);
}

std::string setting_form(std::string_view name) {
  if (is_rate(name)) return "RATE";
  std::string form;
  for_each_setting([&](const char* candidate, auto setting, auto) {
    if (name == candidate) form = form_of(name, QueueSettings().*setting);
  });
  return form;
}

std::string setting_text(const QueueChange& change, std::string_view name) {
  std::string text = rate_text(change, name);
  if (!text.empty()) return text;
  for_each_setting([&](const char* candidate, auto, auto wanted) {
    if (name == candidate && change.*wanted) text = text_of(name, *(change.*wanted));
  });
  return text;
}

}  // namespace baton
