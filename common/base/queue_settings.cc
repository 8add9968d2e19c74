#include "common/base/queue_settings.h"

#include <algorithm>
#include <utility>

#include "common/base/strategies.h"

namespace baton {
namespace {

Status outside(const char* setting, const char* range) {
  return {ErrorCode::kInvalidArgument, std::string(setting) + " is outside " + range};
}

template <class T>
bool within(T value, T low, T high) {
  return value >= low && value <= high;
}

Status check_attempts(const QueueSettings& s) {
  if (!within(s.max_attempts, 1U, kMaxAttemptsMax)) return outside("max_attempts", "1 to 1,000");
  if (!within(s.max_expiries, 1U, kMaxAttemptsMax)) return outside("max_expiries", "1 to 1,000");
  if (!within(s.backoff_min, Millis(0), kTaskSpanMax))
    return outside("backoff_min", "0 to 10 years");
  if (!within(s.backoff_max, s.backoff_min, kTaskSpanMax))
    return outside("backoff_max", "backoff_min to 10 years");
  if (!within(s.backoff_factor_percent, 100U, 1000U))
    return outside("backoff_factor_percent", "100 to 1,000");
  if (s.backoff_jitter_percent > 100) return outside("backoff_jitter_percent", "0 to 100");
  return {};
}

Status check_rates(const QueueSettings& s) {
  if (std::max(s.max_rate, s.max_rate_count) > kRateMax)
    return outside("max_rate", "0 to 10,000,000");
  if (s.max_rate_per_fair_key > kRateMax)
    return outside("max_rate_per_fair_key", "0 to 10,000,000");
  for (const Millis period : {s.max_rate_period, s.max_rate_per_fair_key_period}) {
    if (!within(period, kRatePeriodMin, kRatePeriodMax))
      return outside("the period of a rate", "1 s to 24 h");
  }
  return {};
}

Status check_bounds(const QueueSettings& s) {
  if (s.keep > KeepFinished::kAll) return outside("keep", "none, results, all");
  if (!within(s.keep_age, Millis(0), kTaskSpanMax)) return outside("keep_age", "0 to 10 years");
  if (s.keep_count > kKeepCountMax) return outside("keep_count", "0 to 1,000,000");
  BATON_RETURN_IF_ERROR(check_rates(s));
  if (!within(s.weight, 1U, kWeightMax)) return outside("weight", "1 to 100");
  if (s.ageing > kAgeingMax) return outside("ageing", "0 to 1,000,000");
  if (!within(s.key_window, kKeyWindowMin, kTaskSpanMax))
    return outside("key_window", "60 s to 10 years");
  if (!within(s.key_count, std::uint64_t{1}, kKeysPerQueueMax))
    return outside("key_count", "1 to 1,000,000");
  if (s.on_uncertain > OnUncertain::kHold) return outside("on_uncertain", "retry, hold");
  if (s.on_dead > OnDead::kHoldKey) return outside("on_dead", "release, hold");
  if (s.output_bytes > kResultBytesMax) return outside("output_bytes", "0 to 1 MiB");
  if (s.cut_off > CutOff::kFinish) return outside("cut_off", "stop, finish");
  if (s.failed_keys > FailedKeys::kFree) return outside("failed_keys", "keep, free");
  if (static_cast<std::size_t>(s.strategy) >= strategies().size())
    return outside("strategy", "the known strategies");
  if (s.log_bytes > kLogBytesMax) return outside("log_bytes", "0 to 16 MiB");
  if (!within(s.paused_until.ms, std::int64_t{0}, kNotBeforeMax.ms))
    return outside("paused_until", "the years 1970 to 2200");
  return {};
}

Status check_timeouts(const QueueSettings& s) {
  if (!within(s.time_to_live, Millis(0), kTaskSpanMax))
    return outside("time_to_live", "0 to 10 years");
  if (!within(s.wait_timeout, Millis(0), kTaskSpanMax))
    return outside("wait_timeout", "0 to 10 years");
  if (!within(s.attempt_timeout, Millis(1), kTaskSpanMax))
    return outside("attempt_timeout", "1 ms to 10 years");
  if (!within(s.total_timeout, Millis(0), kTaskSpanMax))
    return outside("total_timeout", "0 to 10 years");
  return {};
}

}  // namespace

std::uint32_t rate_per_second(std::uint32_t count, Millis period) {
  const Millis valid = std::clamp(period, kRatePeriodMin, kRatePeriodMax);
  return static_cast<std::uint32_t>((count * kRatePeriodMin + valid - Millis(1)) / valid);
}

QueueSettings changed(QueueSettings settings, const QueueChange& change) {
  const QueueSettings before = settings;
  for_each_setting([&](const char*, auto setting, auto wanted) {
    if (change.*wanted) settings.*setting = *(change.*wanted);
  });
  const std::uint32_t shown = rate_per_second(settings.max_rate_count, settings.max_rate_period);
  if (change.max_rate && change.max_rate != shown) {
    // Programs that know only max_rate write back what they have read, or else mean claims per second.
    const bool is_unchanged = change.max_rate == before.max_rate;
    settings.max_rate_count = is_unchanged ? before.max_rate_count : settings.max_rate;
    settings.max_rate_period = is_unchanged ? before.max_rate_period : kRatePeriodMin;
  } else if (change.max_rate_count || change.max_rate_period) {
    settings.max_rate = shown;
  }
  return settings;
}

QueueChange change_to(const QueueSettings& settings) {
  QueueChange change;
  for_each_setting(
      [&](const char*, auto setting, auto wanted) { change.*wanted = settings.*setting; });
  return change;
}

Status validate_pause(const QueueChange& change) {
  if (!change.paused_for || within(*change.paused_for, Millis(0), kTaskSpanMax)) return {};
  return outside("paused_for", "0 to 10 years");
}

Status validate_queue_settings(const QueueSettings& settings) {
  BATON_RETURN_IF_ERROR(validate_lease(settings.lease));
  BATON_RETURN_IF_ERROR(check_attempts(settings));
  BATON_RETURN_IF_ERROR(check_bounds(settings));
  return check_timeouts(settings);
}

}  // namespace baton
