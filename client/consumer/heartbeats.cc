#include "client/consumer/heartbeats.h"

#include <algorithm>

#include "common/base/agent_values.h"
#include "common/base/limits.h"

namespace baton::client {
namespace {

// The ledger forgets a session after 10 minutes of silence, so an idle one sends heartbeats too.
constexpr Duration kIdleHeartbeat = std::chrono::minutes(2);

}  // namespace

Heartbeats::Heartbeats(LeaseTable& leases, Millis lease, Duration answer_timeout, bool agent)
    : leases_(leases),
      usual_lease_(lease > Millis(0) ? lease : (agent ? kAgentLease : kLeaseDefault)),
      answer_timeout_(answer_timeout),
      agent_(agent) {}

// A claim's first heartbeat is sent after 1/8 of its lease, and its first deadline is at 1/3.
// Waiting 1/8 for the answer leaves 1/12 of the lease to try another manager.
Duration Heartbeats::timeout() const {
  // An idle agent has no claim to lose, and only needs to be heard before it counts as offline.
  if (agent_ && leases_.size() == 0)
    return std::min<Duration>(kAgentHeartbeatEvery, answer_timeout_);
  return std::min<Duration>(Duration(leases_.shortest(usual_lease_)) / 8, answer_timeout_);
}

MonoTime Heartbeats::send_due() const {
  if (in_flight()) return MonoTime::max();
  const Duration every = agent_ ? kAgentHeartbeatEvery : kIdleHeartbeat;
  const MonoTime due = hurried_ ? sent_at_ : std::min(leases_.heartbeat_due(), sent_at_ + every);
  return std::max(due, not_before_);
}

MonoTime Heartbeats::answer_due() const {
  return in_flight() ? sent_at_ + timeout() : MonoTime::max();
}

const std::vector<Token>& Heartbeats::begin(std::uint64_t request, MonoTime now) {
  request_ = request;
  hurried_ = false;
  sent_at_ = now;
  tokens_ = leases_.to_renew();
  return tokens_;
}

void Heartbeats::succeeded() {
  request_ = 0;
  leases_.renewed(tokens_, sent_at_);
}

MonoTime Heartbeats::failed(MonoTime now) {
  request_ = 0;
  hurried_ = agent_;
  not_before_ = now + timeout() / 2;
  return not_before_;
}

void Heartbeats::attached(MonoTime now) {
  sent_at_ = now;
  not_before_ = MonoTime{};
}

}  // namespace baton::client
