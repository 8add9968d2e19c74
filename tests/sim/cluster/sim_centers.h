// SimCenters: the machines of a cluster's centers, and what the world knows of them.
//
// With several, a run fails as soon as two ledgers differ after the same entry, or none serves for
// too long although most are well.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "tests/sim/cluster/raft_watch.h"
#include "tests/sim/cluster/replica_check.h"
#include "tests/sim/cluster/sim_daemon.h"

namespace baton::sim {

// Their hosts are also their names.
std::vector<std::string> center_hosts(const CentersPlan& plan);

// Daemons that hold copies of each other's logs.
class SimGroups {
 public:
  virtual ~SimGroups() = default;
  // Returns false if the damage could cost the last copy of a commit.
  [[nodiscard]] virtual bool may_damage() const = 0;
  // Returns false if it could not be done. REQUIRES: may_damage().
  virtual bool damage_tail(SimDaemon& daemon, Duration back_after) = 0;
};

class SimCenters final : public SimGroups {
 public:
  SimCenters(SimWorld& world, const BootOptions& options);

  [[nodiscard]] const std::vector<SimDaemon*>& all() const { return all_; }
  [[nodiscard]] std::vector<SimReplica> replicas() const;
  [[nodiscard]] std::size_t size() const { return all_.size(); }
  // The center that began to serve last, and its term. It may be down or deposed by now.
  [[nodiscard]] SimDaemon& leader() const { return *leader_; }
  [[nodiscard]] Term term() const { return term_; }
  // Returns the newest ledger, or null if no center serves it.
  [[nodiscard]] const center::Ledger* ledger() const;
  // Call it once all have been voters. From then on each starts with all in its --peers.
  void set_complete() { complete_ = true; }
  // Returns true if all are voters that lead or follow.
  [[nodiscard]] bool all_well() const;
  // Gives a center an older copy of its disk.
  void put_back(SimDaemon& center, const SimDisk& disk);
  [[nodiscard]] bool may_damage() const override { return complete_ && damaged_ == nullptr; }
  bool damage_tail(SimDaemon& center, Duration back_after) override;
  // Call it after every event.
  void look_after();

 private:
  // A center's ledger when it was last compared with hashes_.
  struct Seen {
    Lsn index;
    std::uint64_t hash = 0;
  };

  [[nodiscard]] CenterSeat seat_of(std::size_t i) const;
  void check_stall();
  void watch(SimDaemon& daemon, Seen& seen);

  SimWorld& world_;
  RaftWatch raft_;
  std::vector<std::unique_ptr<SimDaemon>> daemons_;
  std::vector<SimDaemon*> all_;
  std::vector<Seen> seen_;  // in the order of all_
  SimDaemon* leader_ = nullptr;
  Term term_;
  SimTime served_at_{0};  // when a center was last seen serving
  bool complete_ = false;
  const SimDaemon* damaged_ = nullptr;   // until it has all entries again
  std::map<Lsn, std::uint64_t> hashes_;  // of the ledger, after some of the entries
  bool differed_ = false;
  bool stalled_ = false;
};

}  // namespace baton::sim
