// ScheduleBook: what became of the schedules of a run, as the ledger and the center's feed showed it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "common/base/ids.h"
#include "common/base/schedule_values.h"

namespace baton::sim {

inline const std::vector<std::string> kScheduledQueues{"reports", "limited"};

// Every cron expression of the simulation means each minute. So all times are multiples of this.
inline std::int64_t period_ms(const Schedule& schedule) {
  return schedule.timing.cron.empty() ? schedule.timing.every.count() : 60'000;
}

// A schedule after one ledger entry.
struct ScheduleState {
  std::uint64_t index = 0;
  Schedule schedule;
  bool paused = false;
  WallTime reached;  // All times up to this one are dealt with.
  std::uint64_t skipped = 0;
  WallTime set_back_to;
  std::size_t clocks_behind = 0;  // So many daemons' clocks had not reached the state before.
};

struct BookedRun {
  WallTime time;  // from its name
  std::string type;
  std::string manager;
  // Indexes of ledger entries:
  std::uint64_t created = 0;
  std::optional<std::uint64_t> granted = {};  // for the first time
  std::optional<std::uint64_t> ended = {};
};

struct BookedSchedule {
  std::vector<ScheduleState> states;
  std::vector<const BookedRun*> runs;  // in the ledger's order
};

struct ScheduleBook {
  struct Moment {
    WallTime true_time;
    WallTime latest;  // No daemon can have believed in a later time so far.
  };

  // Returns when the entry was first seen applied.
  [[nodiscard]] const Moment& moment_of(std::uint64_t index) const {
    const auto found = moments.lower_bound(index);
    return found == moments.end() ? moments.rbegin()->second : found->second;
  }

  std::map<std::string, BookedSchedule> schedules;
  std::map<TaskId, BookedRun> runs;
  std::map<std::uint64_t, Moment> moments;  // by index
  bool has_whole_feed = true;
};

}  // namespace baton::sim
