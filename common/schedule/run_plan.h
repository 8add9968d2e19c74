// Decides which of a schedule's due times get a run, and which are skipped.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "common/schedule/timetable.h"

namespace baton {

// A time is missed if it passed more than this long ago.
inline constexpr Millis kMissedAfter = std::chrono::minutes(1);
inline constexpr std::size_t kMissedRunsMax = 1000;

// Covers consecutive times: first the skipped ones, and then those that get a run.
struct RunPlan {
  std::uint64_t missed = 0;      // skipped by the policy `missed`
  std::uint64_t overlapped = 0;  // skipped by the policy `overlap`
  WallTime last_skipped{};
  std::vector<WallTime> runs{};
  std::size_t cost = 0;  // the number of times that were computed

  [[nodiscard]] std::uint64_t skipped() const { return missed + overlapped; }
};

// Plans the times that are later than `after`, and not later than `now`. If thousands are missed, the
// plan skips only the first of them, which bounds the work of one call.
RunPlan plan_runs(const Schedule& schedule, const Timetable& times, WallTime after, WallTime now,
                  bool last_run_is_unfinished);

}  // namespace baton
