// RestoredCluster: runs the directories that a restore has written, in a world of its own.
//
// What goes wrong there fails the run of the world in which the backup was taken.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "tests/sim/backups/restore_check.h"
#include "tests/sim/cluster/sim_daemon.h"

namespace baton::sim {

class RestoredCluster {
 public:
  // Gives each directory below `out` a machine.
  RestoredCluster(SimWorld& old, const TakenBackup& backup, const SimDisk& disk,
                  const std::string& out, std::uint64_t seed);

  // Fails if there is nothing to start, or a daemon refuses its directory.
  Status start();
  void check(const TopicBook* topics);

 private:
  void add_machine(const std::string& host, Boot boot, const SimDisk& disk,
                   const std::string& directory);
  bool run_until(const std::function<bool()>& done);

  SimWorld& old_;
  const TakenBackup backup_;
  SimWorld world_;
  std::vector<std::unique_ptr<SimDaemon>> daemons_;  // the center first
  std::vector<std::string> managers_;
};

}  // namespace baton::sim
