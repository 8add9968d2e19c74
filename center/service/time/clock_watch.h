// ClockWatch: logs when a node's wall clock is far from the others, and when it agrees again.
//
// Leases and delays do not depend on wall clocks, but absolute times given by users do, and so do
// that machine's log lines.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "center/service/time/manager_liveness.h"
#include "common/base/logger.h"
#include "common/base/loop.h"

namespace baton::center {

class ClockWatch {
 public:
  // A clock counts as wrong beyond this offset, and as right again within half of it.
  static constexpr Millis kFarOff = std::chrono::seconds(10);
  static constexpr Millis kInterval = std::chrono::seconds(1);

  explicit ClockWatch(Logger& logger) : logger_(logger) {}

  // May be called at any rate; checks at most once per kInterval.
  void check(const Loop& loop, const ManagerLiveness& liveness,
             const std::vector<ManagerView>& managers);

 private:
  enum class Standing : std::uint8_t { kRight, kSuspect, kWrong };

  void judge(const std::string& whose, Millis off);

  Logger& logger_;
  MonoTime next_check_{};
  // Suspect and wrong clocks, keyed by "center" or "manager NAME". A clock is reported only when it
  // is found wrong twice, because a center that was stalled reads stale beats first.
  std::map<std::string, Standing> standings_;
};

}  // namespace baton::center
