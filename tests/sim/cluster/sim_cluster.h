// SimCluster: one whole Baton in a simulated world: centers, managers, and programs that use them.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "tests/sim/cluster/sim_agent.h"
#include "tests/sim/cluster/sim_agent_inspector.h"
#include "tests/sim/cluster/sim_agent_operator.h"
#include "tests/sim/cluster/sim_center_operator.h"
#include "tests/sim/cluster/sim_centers.h"
#include "tests/sim/cluster/sim_consumer.h"
#include "tests/sim/cluster/sim_daemon.h"
#include "tests/sim/cluster/sim_faults.h"
#include "tests/sim/cluster/sim_inspector.h"
#include "tests/sim/cluster/sim_operator.h"
#include "tests/sim/cluster/sim_producer.h"
#include "tests/sim/cluster/sim_rogue.h"
#include "tests/sim/cluster/sim_upgrader.h"
#include "tests/sim/cluster/sim_world.h"
#include "tests/sim/copies/copy_check.h"
#include "tests/sim/copies/sim_managers.h"
#include "tests/sim/copies/sim_shard_operator.h"

namespace baton::sim {

class SicknessCheck;
class SimBackups;
class SimMoves;
class SimSchedules;
class SimTopics;
class SimWorkflows;

class SimCluster {
 public:
  explicit SimCluster(SimWorld& world);
  ~SimCluster();

  // Starts everything in an order drawn from the seed, then runs the plan: a phase with faults, and
  // a phase after everything is healed in which all that was confirmed must be finished.
  void run();

  // ---- The steps of run(), for tests with their own scenario ----
  void start();
  void run_for(Duration length);
  // Runs until `done` holds; false when `limit` has passed before.
  bool run_until(const std::function<bool()>& done, Duration limit);
  // Stops faults and new tasks, allows `limit` for all work to finish, then queries the final state
  // of every confirmed task.
  void finish(Duration limit);
  // Lets tests inspect the first center's data.
  [[nodiscard]] SimDaemon& center() { return *centers_.all().front(); }
  [[nodiscard]] const SimManagers& managers() const { return managers_; }
  // REQUIRES: the plan has moves.
  [[nodiscard]] SimMoves& moves() { return *moves_; }

 private:
  [[nodiscard]] std::vector<SimDaemon*> daemons();
  [[nodiscard]] std::vector<SimClient*> programs();
  void look_after_daemons();
  void run_swept(Swept operation);
  void add_agents(const std::vector<std::string>& managers);
  // Waits until the agents are idle, then reads what the cluster knows about their tasks.
  void inspect_agents(Duration limit);
  // Waits until all centers are voters and have applied the same entries, then compares them.
  void inspect_centers(Duration limit);
  // Waits until all shards are ok and their copies have the same batches, then compares those.
  void inspect_copies(Duration limit);
  // Waits until all produces are answered and all confirmed tasks are done. Returns false after
  // `limit`.
  bool finish_everything(Duration limit);
  [[nodiscard]] std::vector<TaskId> confirmed_tasks() const;

  SimWorld& world_;
  SimCenters centers_;
  SimManagers managers_;
  std::vector<std::unique_ptr<SimProducer>> producers_;
  std::vector<std::unique_ptr<SimConsumer>> consumers_;
  std::vector<std::unique_ptr<SimRogue>> rogues_;
  std::vector<std::unique_ptr<SimConsumer>> finishers_;  // one per queue, at the end
  std::unique_ptr<SimOperator> operator_;                // Null unless the plan has an operator.
  std::unique_ptr<SimUpgrader> upgrader_;                // Null unless it starts at a lower level.
  std::unique_ptr<SimInspector> inspector_;
  std::vector<std::unique_ptr<SimAgent>> agents_;
  std::unique_ptr<SimAgentOperator> agent_operator_;  // Both are null unless there are agents.
  std::unique_ptr<SimAgentInspector> agent_inspector_;
  std::unique_ptr<SimCenterOperator> center_operator_;  // Null with one center.
  std::vector<std::unique_ptr<SimCenterPoller>> pollers_;
  std::unique_ptr<SimShardOperator> shard_operator_;  // Both are null with one copy.
  std::unique_ptr<CopyCheck> copy_check_;
  std::unique_ptr<SimTopics> topics_;        // Null without topics.
  std::unique_ptr<SimWorkflows> workflows_;  // Null without workflows.
  std::unique_ptr<SimSchedules> schedules_;  // Null without schedules.
  std::unique_ptr<SimMoves> moves_;          // Null without moves.
  std::unique_ptr<SimBackups> backups_;      // Null without backups.
  std::unique_ptr<SimFaults> faults_;
  std::unique_ptr<SicknessCheck> sickness_check_;  // Null unless a sickness is the only fault.
};

}  // namespace baton::sim
