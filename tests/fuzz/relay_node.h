// RelayNode: the claim handling of a manager. It has a real payload log and session relay, and a
// channel to the ledger that delivers at once or not at all.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "center/core/effects.h"
#include "manager/core/session_relay.h"
#include "tests/sim/small/tiny_center.h"
#include "tests/sim/small/tiny_manager.h"
#include "tests/support/sim_scheduler.h"

namespace baton::fuzz {

// Callbacks from the manager to its environment.
struct RelayEvents {
  // Called after an entry is applied, to route its grants and check its transitions.
  std::function<void(const center::Effects&)> applied;
  // Sends an effect to a client. Deliver uses `deliver` instead, and Forgotten is dropped.
  std::function<void(const manager::RelayEffect&)> tell;
  std::function<void(const manager::Deliver&)> deliver;
};

class RelayNode {
 public:
  RelayNode(sim::SimScheduler& scheduler, sim::TinyCenter& center, const std::string& name,
            RelayEvents events);

  // Opens the log, registers and resyncs. Returns true on success. Violations go to `wrong`.
  bool start(std::string& wrong);
  // The process is gone with all its connections.
  void kill();
  void cut_power();
  // Cleans up if the process died during a file operation.
  bool bury_if_dead();
  [[nodiscard]] bool up() const { return manager_.up(); }

  void channel_down();
  // Reconnects and resyncs the grants.
  void channel_up();
  [[nodiscard]] bool channel_is_up() const { return relay_.is_up(); }

  [[nodiscard]] sim::TinyManager& manager() { return manager_; }
  [[nodiscard]] manager::SessionRelay& relay() { return relay_; }

  // The ledger's grants to this life of this manager. They wait until pump().
  void granted(const Grant& grant);
  // Processes the relay's commands and effects until none is left.
  void pump();

 private:
  void resync();
  bool send_some();
  void answer(manager::CommandId id, const center::Outcome& outcome);

  sim::TinyCenter& center_;
  sim::TinyManager manager_;
  const RelayEvents events_;
  manager::SessionRelay relay_;
  std::vector<Grant> granted_;
};

}  // namespace baton::fuzz
