#include "center/service/time/idle_heartbeats.h"

#include "common/base/wire/wire_ledger.h"

namespace baton::center {

std::optional<HeartbeatOutcome> IdleHeartbeats::answer(const v1::Command& command) {
  if (!command.has_heartbeat() || !command.heartbeat().token().empty()) return std::nullopt;
  const auto idle = host_.ledger().idle_agent(from_wire<SessionHeartbeat>(command.heartbeat()));
  if (!idle || host_.feed().wants_heartbeats()) return std::nullopt;
  heard_.insert(idle->serial);
  return HeartbeatOutcome{.status = {}, .orders = idle->orders};
}

std::vector<std::uint64_t> IdleHeartbeats::take_heard() {
  std::vector<std::uint64_t> heard(heard_.begin(), heard_.end());
  heard_.clear();
  return heard;
}

}  // namespace baton::center
