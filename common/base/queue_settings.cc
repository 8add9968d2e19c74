#include "common/base/queue_settings.h"

#include <algorithm>

namespace baton {
namespace {

// Returns true if the change names most settings, as a program does that writes back what it has read.
bool names_most_settings(const QueueChange& change) {
  int lead = 0;
  for_each_setting([&](const char*, auto, auto wanted) { lead += change.*wanted ? 1 : -1; });
  return lead > 0;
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
  // Whoever chooses what to keep gets no payloads unasked. A program that writes `keep` back chooses nothing.
  if (change.keep && !change.keep_payload_bytes &&
      (change.keep != before.keep || !names_most_settings(change)))
    settings.keep_payload_bytes = 0;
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
