// SimMoveOperator: an operator who drains managers, cancels drains, and replaces drained managers.
//
// It does one thing at a time, and repeats each request until the cluster has decided it.
#pragma once

#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "tests/sim/cluster/sim_client.h"
#include "tests/sim/cluster/sim_daemon.h"

namespace baton::sim {

class SimMoveOperator final : public SimClient {
 public:
  SimMoveOperator(SimWorld& world, std::vector<std::string> managers)
      : SimClient(world, "move-operator", std::move(managers)) {}
  ~SimMoveOperator() override { shut_down(); }

  // Returns "" if it is idle, which the next four REQUIRE.
  [[nodiscard]] const std::string& doing() const { return doing_; }
  void drain(const SimDaemon& manager);
  // Also repeats a drain that is refused, as it is while all other managers are down.
  void drain_until_accepted(const SimDaemon& manager);
  void cancel(const SimDaemon& manager);
  // Removes a drained manager, waits for its exit, and starts it with an empty disk.
  void replace(SimDaemon& manager);

 private:
  using Done = std::function<void(const Status&)>;
  using Request = std::function<void(const Done&)>;

  void on_start() override;
  void on_gone() override {}
  void ask(const std::string& what, const Request& request, const Done& done = nullptr);
  Request drain_request(const SimDaemon& manager, bool cancels);
  void await_exit(SimDaemon& manager);

  std::string doing_;
};

}  // namespace baton::sim
