// SimClient: a machine on which a program with the real client library runs.
//
// Producers and consumers derive from it. A program can be killed at any moment and is started
// again later as a new one: nothing of it survives but what the cluster knows.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "client/baton.h"
#include "tests/sim/cluster/sim_world.h"

namespace baton::sim {

class SimClient {
 public:
  SimClient(SimWorld& world, std::string host, std::vector<std::string> managers);
  virtual ~SimClient() = default;
  SimClient(const SimClient&) = delete;
  SimClient& operator=(const SimClient&) = delete;

  [[nodiscard]] const std::string& host() const { return host_; }
  [[nodiscard]] bool up() const { return life_ != nullptr; }
  // Returns true while the program is paused or catching up after a pause.
  [[nodiscard]] bool stands_still() const;

  // REQUIRES: not up.
  void start();
  // Kills the process or its machine, and restarts the program after `back_after`.
  void vanish(Death death, Duration back_after);
  void pause(Duration length);
  // Performs a pending restart immediately.
  void come_back();
  // Called by the program itself to exit and be restarted.
  void exit_soon(Duration back_after);
  // Stops the program permanently without recording anything in the history.
  void shut_down();

 protected:
  // The program's entry point. client() is available.
  virtual void on_start() = 0;
  // Must destroy all state of this life. The loop has stopped.
  virtual void on_gone() = 0;
  // Puts the managers in this life's order of preference, by default a random one.
  virtual void order_managers(std::vector<std::string>& managers);
  // The name under which the cluster knows this life.
  [[nodiscard]] virtual std::string client_name() const {
    return host_ + "." + std::to_string(lives_);
  }

  [[nodiscard]] client::Client& client() { return *client_; }
  [[nodiscard]] SimLoop& loop() { return life_->loop; }
  [[nodiscard]] Transport& transport() { return life_->transport; }
  [[nodiscard]] SimLogger& logger() { return life_->logger; }

  SimWorld& world_;
  Random random_;

 private:
  void destroy_life();

  const std::string host_;
  const std::vector<std::string> managers_;
  SimClock clock_;
  std::uint64_t lives_ = 0;
  bool machine_died_ = false;
  std::unique_ptr<SimLife> life_;
  std::unique_ptr<client::Client> client_;
};

}  // namespace baton::sim
