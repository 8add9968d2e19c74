// SimBackups: a machine that takes one backup after the other with the real fetcher, and later restores some.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "backup/fetcher.h"
#include "tests/sim/backups/restored_cluster.h"
#include "tests/sim/cluster/sim_world.h"
#include "tests/support/sim_env.h"

namespace baton::sim {

class SimBackups {
 public:
  // Runs the world until its argument holds, or returns false after the limit.
  using RunUntil = std::function<bool(const std::function<bool()>&, Duration)>;

  SimBackups(SimWorld& world, const std::vector<std::string>& managers, RunUntil run_until);
  ~SimBackups();

  // From now on it takes backups and disturbs some, if the plan has a phase with faults.
  void start();
  // Call it after every event.
  void look_after();
  // Takes one backup, and counts its steps if that is the swept operation.
  void run_once(Swept operation);
  // Fails the run unless the running backup soon succeeds or fails.
  void await_end();
  // Fails the run unless the healed cluster soon gives a backup.
  void take_last();
  // Call it at the end of the run. `topics` may be null.
  void restore_some(const TopicBook* topics);

 private:
  void plan_next();
  void begin();
  void disturb();
  void on_done(const Status& status);
  void end_process(bool power_cut);
  [[nodiscard]] Status verify(const std::string& directory);
  void restore(const TakenBackup& backup, const TopicBook* topics, bool counts_steps);
  Status write_restore(const TakenBackup& backup, const std::string& out);

  SimWorld& world_;
  const RunUntil run_until_;
  Random random_;
  const SimClock clock_;
  SimEnv env_;
  std::vector<Address> managers_;
  std::unique_ptr<SimLife> life_;  // Both are null between two backups.
  std::unique_ptr<backup::Fetcher> fetcher_;
  std::uint64_t begun_ = 0;
  TakenBackup running_;
  std::uint64_t rate_ = 0;  // of the running backup, in bytes a second; 0 is unlimited
  bool is_done_ = false;
  Status outcome_;
  std::vector<TakenBackup> finished_;
};

}  // namespace baton::sim
