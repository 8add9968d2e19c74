#include "common/schedule/timetable.h"

#include <algorithm>
#include <chrono>

#include "common/schedule/zones.h"

namespace baton {
namespace {

using Instant = cctz::time_point<cctz::seconds>;
using LocalLookup = cctz::time_zone::civil_lookup;

constexpr cctz::seconds kOneSecond{1};
constexpr std::chrono::hours kOffsetsDifferMax{48};
// Keeps positions above 0 in every zone, even if a clock starts in 1970.
constexpr std::int64_t kPositionOf1970 = Millis(std::chrono::hours(24)).count();
// A position in local time is a whole second. In place of milliseconds it has the zone's offset, in
// steps from -24 hours.
constexpr std::int64_t kOffsetStep = Millis(std::chrono::minutes(5)).count();
constexpr std::int64_t kOffsetSteps = Millis(kOneSecond).count();

std::int64_t bounded(std::uint64_t position) {
  constexpr std::uint64_t kPositionMax = std::uint64_t{1} << 52;  // far from any overflow
  return static_cast<std::int64_t>(std::min(position, kPositionMax));
}

Instant instant_of(WallTime time) {
  return Instant(std::chrono::floor<cctz::seconds>(Millis(time.ms)));
}
WallTime wall_of(Instant instant) { return {Millis(instant.time_since_epoch()).count()}; }

// Returns the latest local time that the zone's clocks have shown up to this instant.
cctz::civil_second latest_shown(const cctz::time_zone& zone, Instant instant) {
  const cctz::civil_second local = cctz::convert(instant, zone);
  const LocalLookup found = zone.lookup(local);
  const bool is_second_pass = found.kind == LocalLookup::REPEATED && instant >= found.trans;
  return is_second_pass ? cctz::convert(found.trans - kOneSecond, zone) : local;
}

// Returns when the zone's offset may change next. cctz lists changes for only 400 years, after which
// the calendar repeats itself.
Instant next_change(const cctz::time_zone& zone, Instant from) {
  constexpr std::chrono::years kCalendarCycle{400};
  cctz::time_zone::civil_transition change;
  Instant listed = from;
  for (; !zone.next_transition(listed, &change); listed -= kCalendarCycle) {
    if (listed.time_since_epoch() < kCalendarCycle) return Instant::max();
  }
  return from + cctz::seconds(change.from - cctz::convert(listed, zone));
}

// Looks for a match with the zone's current offset. If the offset changes before, it goes on there.
Instant next_real_minute(const Cron& cron, const cctz::time_zone& zone, Instant from) {
  while (true) {
    const cctz::civil_second local = cctz::convert(from, zone);
    const Instant match =
        from + cctz::seconds(cctz::civil_second(cron.next_after(local - 1)) - local);
    const Instant changes_at = next_change(zone, from);
    if (match < changes_at) return match;
    // A change that is days away repeats no local time before `local`. The search can then go on
    // shortly before the match, which may be dozens of changes ahead.
    const bool is_far = changes_at - from > kOffsetsDifferMax;
    from = std::max(changes_at, is_far ? match - kOffsetsDifferMax : from + kOneSecond);
  }
}

}  // namespace

Result<Timetable> Timetable::parse(const Timing& timing) {
  constexpr ErrorCode kInvalid = ErrorCode::kInvalidArgument;
  Timetable times;
  if (timing.cron.empty() == (timing.every == Millis(0)))
    return Status(kInvalid, "a schedule needs either cron, or every with at least 1s");
  if (timing.cron.empty()) {
    if (timing.every < kOneSecond || timing.every > kTaskSpanMax)
      return Status(kInvalid, "every is at least 1s and at most 10 years");
    if (!timing.zone.empty())
      return Status(kInvalid, "a time zone goes with cron, but not with every");
    times.timing_ = timing;
    return times;
  }
  BATON_ASSIGN_OR_RETURN(const Cron cron, Cron::parse(timing.cron));
  const std::string zone = timing.zone.empty() ? "UTC" : timing.zone;
  BATON_ASSIGN_OR_RETURN(times.zone_, load_zone(zone));
  times.cron_ = cron;
  times.timing_ = {.cron = cron.text(), .zone = zone};
  return times;
}

WallTime Timetable::next_after(WallTime time) const {
  if (!cron_) {
    const std::int64_t every = timing_.every.count();
    return {time.ms - ((time.ms % every + every) % every) + every};
  }
  if (!cron_->has_fixed_times())
    return wall_of(next_real_minute(*cron_, zone_, instant_of(time) + kOneSecond));
  // cctz::convert() gives the end of a gap, and the first of two passes.
  return wall_of(cctz::convert(cron_->next_after(latest_shown(zone_, instant_of(time))), zone_));
}

std::string Timetable::local_text(WallTime time) const {
  const bool is_utc = zone_ == cctz::utc_time_zone();
  return cctz::format(is_utc ? "%E4Y-%m-%dT%H:%M:%E*SZ" : "%E4Y-%m-%dT%H:%M:%E*S%Ez",
                      cctz::time_point<Millis>(Millis(time.ms)), zone_);
}

std::uint64_t Timetable::position_of(WallTime time) const {
  if (counts_local_time()) {
    const cctz::civil_second local = latest_shown(zone_, instant_of(time));
    time = wall_of(cctz::convert(local, cctz::utc_time_zone()));
    const std::int64_t offset = time.ms - wall_of(cctz::convert(local, zone_)).ms;
    time.ms += (kPositionOf1970 + offset + kOffsetStep - 1) / kOffsetStep;
  }
  return static_cast<std::uint64_t>(std::max<std::int64_t>(1, kPositionOf1970 + time.ms));
}

WallTime Timetable::time_of(std::uint64_t position) const {
  const WallTime time{bounded(position) - kPositionOf1970};
  if (!counts_local_time()) return time;
  return wall_of(cctz::convert(cctz::convert(instant_of(time), cctz::utc_time_zone()), zone_));
}

WallTime Timetable::recorded_time_of(std::uint64_t position) const {
  if (!counts_local_time()) return time_of(position);
  const std::int64_t steps = bounded(position) % kOffsetSteps;
  return {bounded(position) - steps - (steps * kOffsetStep)};
}

}  // namespace baton
