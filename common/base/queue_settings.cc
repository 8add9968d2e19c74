#include "common/base/queue_settings.h"

#include <algorithm>

namespace baton {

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

}  // namespace baton
