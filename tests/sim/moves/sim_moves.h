// SimMoves: gives a cluster reasons to move its data, and waits until it has come to rest.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "tests/sim/moves/move_check.h"
#include "tests/sim/moves/sim_move_operator.h"

namespace baton::sim {

class SimMoves {
 public:
  // Runs the world until its argument holds, or returns false after the limit.
  using RunUntil = std::function<bool(const std::function<bool()>&, Duration)>;

  SimMoves(SimWorld& world, const SimCenters& centers, SimManagers& machines,
           const std::vector<std::string>& addresses, RunUntil run_until);

  // From now on the operator acts at random, if the plan has a phase with faults.
  void start();
  // Call it after every event.
  void look_after() { check_.look_after(); }
  // Starts the late managers.
  void grow();
  // Drains, repairs or balances once, and counts the steps of that.
  void run_once(Swept operation);
  // Lets the drains end, and puts the drained managers back into service. Returns false if the run has failed.
  bool finish();
  [[nodiscard]] const MoveCheck& check() const { return check_; }

 private:
  void plan_turn();
  void take_turn();
  // Returns the machines of the managers for which the ledger has set this flag.
  [[nodiscard]] std::vector<SimDaemon*> those(bool center::ManagerView::* flag) const;
  // Fails the run unless a time comes at which nothing is left to do, and nothing has changed for `quiet`.
  bool await_rest(Duration quiet, const SimDaemon* absent = nullptr);

  SimWorld& world_;
  const SimCenters& centers_;
  SimManagers& machines_;
  const RunUntil run_until_;
  Random random_;
  MoveCheck check_;
  SimMoveOperator operator_;
  std::vector<SimDaemon*> late_;
  bool stuck_ = false;
};

}  // namespace baton::sim
