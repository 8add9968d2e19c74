// Two kinds of time that must never be compared with each other.
//
// MonoTime never goes backwards and is used for deadlines. It reads CLOCK_BOOTTIME, so it includes
// time spent suspended. WallTime is calendar time and can jump. It is used for `not_before`, logs
// and display.
#pragma once

#include <chrono>
#include <cstdint>

namespace baton {

using Duration = std::chrono::nanoseconds;
using Millis = std::chrono::milliseconds;

struct MonoClock {  // only a tag; read the time with Loop::now()
  using duration = Duration;
  using rep = duration::rep;
  using period = duration::period;
  using time_point = std::chrono::time_point<MonoClock, Duration>;
  static constexpr bool is_steady = true;
};
using MonoTime = MonoClock::time_point;

// Milliseconds since 1970-01-01T00:00:00Z.
struct WallTime {
  std::int64_t ms = 0;
  friend constexpr auto operator<=>(WallTime, WallTime) = default;
};

// Returns true if a stored time can only have come from a clock that was wrong.
constexpr bool is_from_future(WallTime stored, WallTime now) { return stored.ms > now.ms + 60'000; }

}  // namespace baton
