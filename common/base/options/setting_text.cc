#include "common/base/options/setting_text.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>

#include "common/base/options/new_cluster_settings.h"
#include "common/base/strategies.h"
#include "common/base/text/duration_text.h"
#include "common/base/text/plain_text.h"
#include "common/base/text/time_text.h"

namespace baton {
namespace {

Status bad_setting(std::string text) { return {ErrorCode::kInvalidArgument, std::move(text)}; }

// Returns the name of the strategy that `text` spells in some way, or else `text`.
std::string_view usual_strategy_name(std::string_view text) {
  for (const NamedStrategy& strategy : strategies()) {
    if (plain_strategy_name(strategy.name) == plain_strategy_name(text)) return strategy.name;
  }
  return text;
}

Result<std::uint64_t> parse_setting(const SettingRow& row, std::string_view text) {
  if (row.name == "strategy") text = usual_strategy_name(text);
  BATON_ASSIGN_OR_RETURN(const std::uint64_t number, parse_scalar(row.type, text));
  if (number <= row.capacity) return number;
  return bad_setting("'" + std::string(text) + "' is not a whole number, or is too large");
}

Status set_paused_until(QueueChange& change, std::string_view text, WallTime now) {
  WallTime until;
  if (text != "default" && text != "0") {
    BATON_ASSIGN_OR_RETURN(until, parse_when(text, now));
  }
  change.paused_until = until;
  // Send a duration as a duration, because this machine's wall clock may be wrong.
  change.paused_for = until.ms == 0 ? std::nullopt : parse_from_now(text);
  return {};
}

// ---- rates, which are a count and a period ----

struct Rate {
  std::uint32_t count = 0;
  std::optional<Millis> period;
};

// Parses a unit such as "min", or a duration such as "10s" or "15 minutes".
Result<Millis> parse_period(std::string_view text) {
  const bool has_number = text.find_first_of("0123456789.") == 0;
  return parse_duration(std::string(has_number ? "" : "1").append(text));
}

Result<Rate> parse_rate(const SettingRow& row, std::string_view text) {
  Rate rate;
  if (text == "default") return rate;
  const std::size_t slash = text.find('/');
  const std::string_view count_text = trimmed(text.substr(0, slash));
  const Result<std::uint64_t> count = parse_setting(row, count_text);
  if (!count.ok())
    return bad_setting(count.status().message() + ": write a rate like 5/s, 100/min or 5000/h");
  rate.count = from_scalar<std::uint32_t>(count.value());
  if (slash == std::string_view::npos) return rate;
  const Result<Millis> period = parse_period(trimmed(text.substr(slash + 1)));
  if (!period.ok())
    return bad_setting("the period of a rate must be s, min, h, d, or a duration such as 10s");
  if (rate.count != 0) rate.period = period.value();
  return rate;
}

Status set_rate(QueueChange& change, const SettingRow& row, std::string_view text) {
  BATON_ASSIGN_OR_RETURN(const Rate rate, parse_rate(row, text));
  if (row.name == "max_rate_per_fair_key") {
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

// Returns "100/min", or an empty string unless the rate is limited and `change` gives it in full.
std::string rate_text(const QueueChange& change, std::string_view name) {
  const bool of_queue = name == "max_rate";
  const auto count = of_queue ? change.max_rate_count : change.max_rate_per_fair_key;
  const auto period = of_queue ? change.max_rate_period : change.max_rate_per_fair_key_period;
  if (!count || *count == 0 || !period) return {};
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

std::uint64_t default_of(const SettingRow& row) {
  return row.get(change_to(kNewClusterSettings)).value_or(row.default_value);
}

Status set_setting(QueueChange& change, std::string_view name, std::string_view text,
                   WallTime now) {
  const SettingRow* row = find_setting(name);
  if (row == nullptr) return bad_setting("no setting is called '" + std::string(name) + "'");
  if (row->is_rate()) return set_rate(change, *row, text);
  if (name == "paused_until") return set_paused_until(change, text, now);
  std::uint64_t number = default_of(*row);
  if (text != "default") {
    BATON_ASSIGN_OR_RETURN(number, parse_setting(*row, text));
  }
  row->set(change, number);
  return {};
}

Status validate_change(const QueueChange& change) {
  QueueSettings settings = changed(QueueSettings(), change);
  // If only one backoff bound is given, leave the comparison to the ledger, which knows the other.
  if (!change.backoff_max)
    settings.backoff_max = std::max(settings.backoff_max, settings.backoff_min);
  if (!change.backoff_min)
    settings.backoff_min = std::min(settings.backoff_min, settings.backoff_max);
  return validate_queue_settings(settings);
}

Status settle_change(QueueChange& change, WallTime now) {
  BATON_RETURN_IF_ERROR(validate_change(change));
  return settle_pause(change, now);
}

std::string setting_text(const QueueChange& change, const SettingRow& row) {
  std::string rate = row.is_rate() ? rate_text(change, row.name) : "";
  if (!rate.empty()) return rate;
  const std::optional<std::uint64_t> number = row.get(change);
  return number ? scalar_text(row.type, *number) : "";
}

}  // namespace baton
