// SimHolds: tracks the claims that programs believe they hold, to check that no lease ends early.
//
// A task may be granted again only if its holder has ended the claim, learned of its loss, passed
// its own deadline, died or been paused. Otherwise two programs work on one task although neither
// was slow. Fencing keeps that safe, but work is duplicated, and it shows a bug in a lease or in
// lease time.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>

#include "common/base/ids.h"
#include "tests/support/sim_scheduler.h"

namespace baton::sim {

class SimHolds {
 public:
  struct Hold {
    SimTime since{};
    // The first heartbeat must be answered within a third of the lease. Until then the program may
    // hold the claim unconfirmed, even if a slow delivery has already expired.
    Duration first_heartbeat{};
    std::function<bool()> stands_still;
  };

  // Records that a program received the task. Returns the violation, if any.
  std::optional<std::string> take(TaskId task, Token token, Hold hold);
  void let_go(TaskId task, Token token);

 private:
  std::map<TaskId, std::map<Token, Hold>> holds_;
};

}  // namespace baton::sim
