// IdleHeartbeats: answers the heartbeats of idle agents without an entry of their own.
//
// Such a heartbeat only says that the agent is alive, and the next tick says that for all of them in
// a few bytes. Otherwise idle agents would push the history of tasks out of the archive.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <vector>

#include "proto/center.pb.h"

#include "center/service/ledger_host.h"

namespace baton::center {

class IdleHeartbeats {
 public:
  // `host` must outlive this object.
  explicit IdleHeartbeats(LedgerHost& host) : host_(host) {}

  // Returns the outcome if the command is such a heartbeat, and no reader of the feed wants it.
  std::optional<HeartbeatOutcome> answer(const v1::Command& command);
  // Returns the agents answered since the last call, for Tick::heard.
  std::vector<std::uint64_t> take_heard();

 private:
  LedgerHost& host_;
  std::set<std::uint64_t> heard_;
};

}  // namespace baton::center
