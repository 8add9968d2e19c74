// Schedule: the definition of tasks that start by the clock. Client and daemons share these values.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "common/base/status.h"
#include "common/base/task_options.h"
#include "common/base/time.h"

namespace baton {

// Leaves room for "@TIME" in the name of a run.
inline constexpr std::size_t kScheduleNameBytesMax = 160;
inline constexpr std::string_view kScheduleItems = "schedule/";
// The ordering keys that begin like this are reserved for the runs of schedules.
inline constexpr std::string_view kScheduleOrderKeys = "baton:schedule:";

// Which of the times that passed over a minute ago get a run.
enum class MissedPolicy : std::uint8_t { kLast = 0, kAll = 1, kSkip = 2 };
// What happens when a time comes while the last run is unfinished.
enum class OverlapPolicy : std::uint8_t { kSkip = 0, kQueue = 1, kAllow = 2 };

// Has either `cron` or `every`.
struct Timing {
  std::string cron{};  // as in crontab(5)
  std::string zone{};  // of `cron`; empty means UTC
  Millis every{0};     // The times are the multiples of this since 1970.

  friend bool operator==(const Timing&, const Timing&) = default;
};

struct Schedule {
  std::string name{};
  std::string queue{};
  Timing timing{};
  std::string payload{};
  TaskOptions options{};
  MissedPolicy missed = MissedPolicy::kLast;
  OverlapPolicy overlap = OverlapPolicy::kSkip;
  std::string app{};  // the application that defines it, if any

  friend bool operator==(const Schedule&, const Schedule&) = default;
};

// Both return invalid_argument with the reason. The timing is checked by Timetable::parse().
Status validate_schedule_name(std::string_view name);
Status validate_schedule(const Schedule& schedule);

std::string order_key_of_schedule(std::string_view name);
// Returns the options of the run for `time`. It has a name like "report@2027-01-04T01:30:00Z".
TaskOptions options_of_run(const Schedule& schedule, WallTime time);

}  // namespace baton
