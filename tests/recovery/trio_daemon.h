// TrioDaemon runs one of the trio's daemons on a simulated disk with a trap.
//
// As in run_daemon, a node exits if it calls on_failed or fails to start. It is restarted a second
// later on a healthy disk.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "common/base/status.h"
#include "tests/recovery/store_machine.h"
#include "tests/sim/cluster/sim_boot.h"
#include "tests/sim/cluster/sim_world.h"
#include "tests/support/sim_env.h"

namespace baton::recovery {

class TrioDaemon {
 public:
  TrioDaemon(sim::SimWorld& world, std::string host, sim::Boot boot);
  ~TrioDaemon();
  TrioDaemon(const TrioDaemon&) = delete;
  TrioDaemon& operator=(const TrioDaemon&) = delete;

  [[nodiscard]] const std::string& host() const { return host_; }
  [[nodiscard]] bool up() const { return life_ != nullptr; }
  [[nodiscard]] sim::SimEnv& env() { return env_; }
  // Returns null unless it is a center that runs.
  [[nodiscard]] const center::CenterNode* center() const;

  // Sets the fault. `death` is how the machine goes down at trap.crash_at or after the node has
  // stopped with an error.
  void set_trap(const Trap& trap, Death death);
  // The errors with which the node exited or refused to start.
  [[nodiscard]] const std::vector<Status>& said() const { return said_; }
  // Returns true if the script killed the node before it could report a disk failure.
  [[nodiscard]] bool died_before_saying() const { return died_before_saying_; }
  // Returns true if the node wrote after its disk had failed.
  [[nodiscard]] bool wrote_on() const { return wrote_on_; }

  void start();
  void die(Death death, Duration back_after);
  // Restarts cleanly, as on SIGTERM.
  void restart();
  // A center that then exits as removed starts again with an empty disk.
  void wipe_once_removed() { awaits_removal_ = true; }
  [[nodiscard]] bool awaits_removal() const { return awaits_removal_; }
  // Call it after every simulated event.
  void look_after();

 private:
  struct Life;
  void arm();
  void end(Life& life, const Status& why);
  void start_later(Duration delay);

  sim::SimWorld& world_;
  const std::string host_;
  const sim::Boot boot_;
  Random random_;
  sim::SimClock clock_;
  sim::SimEnv env_;
  const sim::SimDisk empty_disk_ = env_.disk().copy();
  Trap trap_;
  Death death_ = Death::kKill;
  std::unique_ptr<Life> life_;
  std::uint64_t lives_ = 0;
  bool machine_is_down_ = false;
  std::vector<Status> said_;
  bool died_before_saying_ = false;
  bool wrote_on_ = false;
  bool awaits_removal_ = false;
};

}  // namespace baton::recovery
