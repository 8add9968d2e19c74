// The faults that only managers with copies meet. Each manager owns a shard, so any stands for a leader.
#include "tests/sim/cluster/sim_faults.h"
#include "tests/support/draw.h"

namespace baton::sim {

void SimFaults::lose_managers() { lose_several(shuffled(managers_.all()), "all managers lost"); }

void SimFaults::split_managers() {
  const Split shape = any_split();
  constexpr const char* kNames[] = {"owner with a minority", "owner with a minority",
                                    "managers split one way", "managers bridged",
                                    "managers cut at random"};
  world_.sometimes.happened(kNames[static_cast<std::size_t>(shape)]);
  split_group(shuffled(managers_.all()), shape);
}

// The steps are rare, so it also causes an election, or makes a manager fall behind.
void SimFaults::cut_at_copy_step() {
  const std::vector<SimDaemon*> managers = shuffled(managers_.all());
  const std::string part = one_of<const char*>(
      random_, {".log", ".log", ".log", "segments", "identity", "note", "doubtful"});
  managers[random_.below(2)]->kill(some_time(10s));
  managers.front()->cut_power_at_step(part, 1 + random_.below(random_.one_in(2) ? 10 : 100),
                                      some_time(2s));
}

void SimFaults::damage_copy_tail() {
  SimDaemon& victim = any_manager();
  if (managers_.may_damage()) managers_.damage_tail(victim, some_time(3s));
}

void SimFaults::damage_copy_witness() {
  damage_one_witness(shuffled(managers_.all()), managers_, "witness of a shard damaged");
}

void SimFaults::outage() {
  SimDaemon& victim = any_manager();
  const Duration length = 2s + up_to(random_, 10s);
  if (random_.one_in(2)) return victim.kill(length);
  for (const SimDaemon* other : daemons_) {
    if (other != &victim) cut_off(victim.host(), other->host(), /*both=*/true, length);
  }
}

void SimFaults::damage_copy() {
  SimDaemon& victim = any_manager();
  if (managers_.damaged() == &victim ? managers_.all_well() : managers_.may_damage())
    managers_.damage_payload(victim, some_time(3s));
}

void SimFaults::lose_one_manager() {
  if (!managers_.may_damage()) return;
  world_.sometimes.happened("one manager lost while all was well");
  managers_.spare_for(8s);
  fail_one(shuffled(managers_.all()), &SimFaults::put_back_manager);
}

// This is safe only while the others remember what the manager had.
void SimFaults::put_back_manager(SimDaemon& manager, Duration age) {
  world_.scheduler.after(age, [this, &manager, disk = manager.copy_of_disk()] {
    if (stopped_ || !managers_.all_well()) return;
    world_.sometimes.happened("older disk of a manager put back");
    managers_.put_back(manager, disk);
  });
}

}  // namespace baton::sim
