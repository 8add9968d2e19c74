#include "tests/sim/moves/sim_move_operator.h"

#include "client/admin.h"
#include "tests/support/draw.h"

namespace baton::sim {
namespace {

constexpr Duration kMoveAskLimit = 4s;

}  // namespace

// Below level 7 this is refused, so nothing else is asked before the upgrade is final.
void SimMoveOperator::on_start() {
  ask("sets repair_after", [this](const Done& done) {
    client().admin().set_repair_after(
        world_.plan.moves.repair_after, kMoveAskLimit,
        [done](const Result<client::CenterInfo>& center) { done(center.status()); });
  });
}

void SimMoveOperator::ask(const std::string& what, const Request& request, const Done& done) {
  doing_ = what;
  loop().call_after(below(random_, 300ms), [=, this] {
    request([=, this](const Status& status) {
      world_.trace("the operator " + what + ": " + status.to_string());
      const ErrorCode code = status.code();
      if (!status.ok() && code != ErrorCode::kConflict && code != ErrorCode::kNotFound)
        return ask(what, request, done);
      doing_.clear();
      if (done) done(status);
    });
  });
}

SimMoveOperator::Request SimMoveOperator::drain_request(const SimDaemon& manager, bool cancels) {
  return [this, name = manager_address(manager.host()).to_string(), cancels](const Done& done) {
    client().admin().drain_manager(name, cancels, kMoveAskLimit, done);
  };
}

void SimMoveOperator::drain(const SimDaemon& manager) {
  ask("drains " + manager.host(), drain_request(manager, false), [this](const Status& status) {
    if (status.code() == ErrorCode::kConflict) world_.sometimes.happened("drain refused");
  });
}

void SimMoveOperator::drain_until_accepted(const SimDaemon& manager) {
  const auto repeat_if_refused = [this, &manager](const Status& status) {
    if (status.code() == ErrorCode::kConflict) drain_until_accepted(manager);
  };
  ask("drains " + manager.host(), drain_request(manager, false), repeat_if_refused);
}

void SimMoveOperator::cancel(const SimDaemon& manager) {
  ask("cancels the drain of " + manager.host(), drain_request(manager, true));
}

void SimMoveOperator::replace(SimDaemon& manager) {
  manager.forgive_removal();
  manager.keep_down(true);
  const auto remove = [this, name = manager_address(manager.host()).to_string()](const Done& done) {
    client().admin().remove_manager(name, kMoveAskLimit, done);
  };
  ask("removes " + manager.host(), remove, [this, &manager](const Status& status) {
    if (status.code() == ErrorCode::kConflict)
      return world_.fail("a drained manager cannot be removed: " + status.to_string());
    doing_ = "waits for the exit of " + manager.host();
    await_exit(manager);
  });
}

void SimMoveOperator::await_exit(SimDaemon& manager) {
  world_.scheduler.after(below(random_, 2s), [this, &manager] {
    if (manager.up()) return await_exit(manager);
    manager.swap_disk();
    manager.keep_down(false);
    manager.start();
    doing_.clear();
  });
}

}  // namespace baton::sim
