// Heartbeats: decides when a session sends a heartbeat, and renews its leases when one is answered.
//
// One heartbeat covers all claims that are not lost, and at most one is in flight. Does no I/O.
#pragma once

#include <cstdint>
#include <vector>

#include "client/consumer/lease_table.h"
#include "common/base/ids.h"
#include "common/base/time.h"

namespace baton::client {

class Heartbeats {
 public:
  // `leases` must outlive this object. `lease` is the length that the session requests, or 0. An
  // agent sends heartbeats every 2 s, even without claims.
  Heartbeats(LeaseTable& leases, Millis lease, Duration answer_timeout, bool agent = false);

  // Returns how long a manager may take to answer a heartbeat or an attach.
  [[nodiscard]] Duration timeout() const;
  // Returns when to send the next heartbeat, or MonoTime::max() while one is in flight.
  [[nodiscard]] MonoTime send_due() const;
  // Returns when the heartbeat in flight times out, or MonoTime::max() if there is none.
  [[nodiscard]] MonoTime answer_due() const;
  [[nodiscard]] bool in_flight() const { return request_ != 0; }
  [[nodiscard]] bool awaits(std::uint64_t request) const {
    return in_flight() && request == request_;
  }

  // Makes the next heartbeat due at once. One that is in flight does not count.
  void hurry() { hurried_ = true; }
  // Starts a heartbeat with this request id. Returns the tokens that the caller must send.
  const std::vector<Token>& begin(std::uint64_t request, MonoTime now);
  // Renews the claims that the heartbeat listed, unless they were lost since.
  void succeeded();
  // Returns the earliest time for the next try.
  MonoTime failed(MonoTime now);

  // An attach keeps the session alive like a heartbeat, but does not move the claims' deadlines.
  void attached(MonoTime now);
  void connection_lost() { request_ = 0; }

 private:
  LeaseTable& leases_;
  const Millis usual_lease_;
  const Duration answer_timeout_;
  const bool agent_;
  bool hurried_ = false;
  std::uint64_t request_ = 0;  // the id of the heartbeat in flight, or 0
  std::vector<Token> tokens_;  // the tokens that it lists
  MonoTime sent_at_{};         // the time of the last heartbeat or attach
  MonoTime not_before_{};      // end of the pause after a failure
};

}  // namespace baton::client
