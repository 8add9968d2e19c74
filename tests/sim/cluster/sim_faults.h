// SimFaults: injects a sequence of faults drawn from the seed.
//
// To add a fault:
// 1. Add a weight to FaultWeights (sim_plan.h).
// 2. Add a function that injects it, traces it, reports it to `sometimes` and schedules its end.
// 3. Add it to the table in sim_faults.cc, which drives the draw, no_faults() and --shrink.
// 4. Add its event to kOften or kSeldom (sim_run.cc), so that runs fail if it never happens.
// 5. Verify that the checkers report nothing.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "tests/sim/cluster/sim_centers.h"
#include "tests/sim/cluster/sim_client.h"
#include "tests/sim/cluster/sim_daemon.h"
#include "tests/sim/cluster/sim_world.h"
#include "tests/sim/copies/sim_managers.h"

namespace baton::sim {

struct SickMachine {
  std::size_t machine = 0;
  Duration sync_time{0};  // 0 unless its disk is slow
};

class SimFaults {
 public:
  struct Kind {
    std::string_view name;  // "no-<name>" disables the fault (sim_shrink.h).
    std::uint64_t FaultWeights::* weight;
    void (SimFaults::*inject)();
  };
  // Returns all kinds of fault, in drawing order.
  static std::span<const Kind> kinds();

  // `daemons`: the centers first, then the managers.
  SimFaults(SimWorld& world, SimCenters& centers, SimManagers& managers,
            std::vector<SimDaemon*> daemons, std::vector<SimClient*> clients);

  // Faults come at random from now on, until stop().
  void start();
  // Ends all active faults: heals the network and starts every machine.
  void stop();
  // Makes a machine sick for `length`. REQUIRES: three centers and three copies.
  SickMachine make_sick(Sickness sickness, Duration length);
  // Machines that run copies of directories.
  [[nodiscard]] const std::vector<std::unique_ptr<SimDaemon>>& copies() const { return copies_; }

 private:
  void plan_next();
  void inject_one();
  void end_copy(SimDaemon& twin);

  void kill_process();
  void power_cut();
  void cut_at_write();
  void pause();
  void restart();
  void reset();
  void cut_frame();
  void half_open();
  void partition();
  void isolate();
  void cut_off(const std::string& from, const std::string& to, bool both, Duration length);
  void slow();
  void wall_jump();
  void disk_error();
  void read_error();
  void disk_full();
  void disk_slow();
  void put_back();
  void copy();
  void damage();
  void client_vanish();
  void client_pause();
  // In sim_faults_centers.cc:
  void lose_leader();
  void lose_centers();
  void split();
  void cut_at_step();
  void damage_tail();
  void damage_witness();
  void lose_one();
  void put_back_center(SimDaemon& center, Duration age);
  // Returns the centers in a random order, but the leader first.
  std::vector<SimDaemon*> leader_first();
  // These serve managers too. The first of the `group` is the leader.
  enum class Split : std::uint8_t { kMinority, kFollowers, kOneWay, kBridge, kRandom };
  std::vector<SimDaemon*> shuffled(std::vector<SimDaemon*> group);
  void lose_several(std::vector<SimDaemon*> group, const char* event_if_all);
  void split_group(std::vector<SimDaemon*> group, Split shape);
  Split any_split();
  void damage_one_witness(std::vector<SimDaemon*> group, SimGroups& groups, const char* event);
  void fail_one(const std::vector<SimDaemon*>& group,
                void (SimFaults::*put_older_disk)(SimDaemon&, Duration));
  // In tests/sim/copies/sim_faults_copies.cc:
  void lose_managers();
  void split_managers();
  void cut_at_copy_step();
  void damage_copy_tail();
  void damage_copy_witness();
  void outage();
  void damage_copy();
  void lose_one_manager();
  void put_back_manager(SimDaemon& manager, Duration age);
  template <Sickness sickness>
  void sicken() {
    make_sick(sickness, 3s + some_time(7s));
  }
  // In tests/sim/machines/sim_faults_machines.cc:
  [[nodiscard]] std::vector<SimDaemon*> daemons_of(std::size_t machine) const;
  std::size_t draw_machine();
  std::size_t draw_other_machine(std::size_t machine);
  std::vector<SimDaemon*> draw_users_of_disk(std::size_t machine);
  void break_link(std::size_t machine, std::size_t other, Duration length);
  void narrow_links(std::size_t machine, Duration length);
  void set_clock_wrong(std::size_t machine, Duration length);

  SimDaemon& any_daemon() { return *daemons_[random_.below(daemons_.size())]; }
  SimDaemon& any_manager() { return *managers_.all()[random_.below(managers_.all().size())]; }
  SimClient& any_client() { return *clients_[random_.below(clients_.size())]; }
  const std::string& any_host();
  // Returns a duration that is usually short and at most `max`.
  Duration some_time(Duration max);

  SimWorld& world_;
  SimCenters& centers_;
  SimManagers& managers_;
  const std::vector<SimDaemon*> daemons_;
  const std::vector<SimClient*> clients_;
  Random random_;
  std::uint64_t weights_;  // The sum of all weights, including `quiet`.
  std::vector<std::unique_ptr<SimDaemon>> copies_;
  std::map<SimDaemon*, SimDaemon*> heirs_;  // The original of each twin that has led a shard.
  SimTime one_lost_until_{0};
  bool stopped_ = false;
};

// Returns weights that disable every fault.
FaultWeights no_faults();

}  // namespace baton::sim
