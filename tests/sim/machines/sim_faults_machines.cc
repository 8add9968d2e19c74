// The faults that make a machine sick. Machine i is center i with manager i.
#include <algorithm>
#include <string>

#include "tests/sim/cluster/sim_faults.h"
#include "tests/support/draw.h"

namespace baton::sim {

std::vector<SimDaemon*> SimFaults::daemons_of(std::size_t machine) const {
  return {centers_.all()[machine], managers_.all()[machine]};
}

// Every manager leads a shard, but only one center leads.
std::size_t SimFaults::draw_machine() {
  if (random_.one_in(2)) return random_.below(kMachines);
  const auto leader = std::ranges::find(centers_.all(), &centers_.leader());
  return static_cast<std::size_t>(leader - centers_.all().begin());
}

std::size_t SimFaults::draw_other_machine(std::size_t machine) {
  return (machine + 1 + random_.below(kMachines - 1)) % kMachines;
}

// The two daemons may share a disk or have one each.
std::vector<SimDaemon*> SimFaults::draw_users_of_disk(std::size_t machine) {
  std::vector<SimDaemon*> daemons = daemons_of(machine);
  if (random_.one_in(2)) return daemons;
  const bool only_center = daemons.front() == &centers_.leader() && !random_.one_in(3);
  return {only_center ? daemons.front() : daemons.back()};
}

SickMachine SimFaults::make_sick(Sickness sickness, Duration length) {
  SickMachine sick{.machine = draw_machine()};
  world_.trace("machine " + std::to_string(sick.machine + 1) + " falls sick with " +
               name_of(sickness) + ", and " + centers_.leader().host() + " leads");
  world_.sometimes.happened("machine sick with " + name_of(sickness));
  switch (sickness) {
    case Sickness::kFullDisk:
      for (SimDaemon* daemon : draw_users_of_disk(sick.machine))
        daemon->fill_disk(world_.plan.disk_free_min / 2, length);
      break;
    case Sickness::kSlowDisk:
      sick.sync_time = between(random_, 150ms, 1500ms);
      for (SimDaemon* daemon : draw_users_of_disk(sick.machine))
        daemon->slow_every_sync(sick.sync_time, length);
      break;
    case Sickness::kBrokenLink:
      break_link(sick.machine, draw_other_machine(sick.machine), length);
      break;
    case Sickness::kNarrowLink:
      narrow_links(sick.machine, length);
      break;
    case Sickness::kWrongClock:
      set_clock_wrong(sick.machine, length);
      break;
  }
  return sick;
}

void SimFaults::break_link(std::size_t machine, std::size_t other, Duration length) {
  const bool resets = random_.one_in(3);
  for (const SimDaemon* here : daemons_of(machine)) {
    for (const SimDaemon* there : daemons_of(other)) {
      if (resets) world_.network.reset(here->host(), there->host());
      cut_off(here->host(), there->host(), /*both=*/true, length);
    }
  }
}

// Narrows the links to both other machines, or to one.
void SimFaults::narrow_links(std::size_t machine, Duration length) {
  const auto hosts_of = [this](std::size_t i) {
    return std::vector{centers_.all()[i]->host(), managers_.all()[i]->host()};
  };
  const std::size_t spared = random_.one_in(3) ? draw_other_machine(machine) : machine;
  const std::uint64_t rate = world_.plan.machines.narrow_bytes_per_second;
  const SimTime until = world_.scheduler.now() + length;
  for (std::size_t other = 0; other < kMachines; other++) {
    if (other == machine || other == spared) continue;
    world_.trace("its link to machine " + std::to_string(other + 1) + " carries " +
                 std::to_string(rate) + " bytes a second");
    world_.network.narrow(hosts_of(machine), hosts_of(other), rate, until);
    world_.network.narrow(hosts_of(other), hosts_of(machine), rate, until);
  }
}

// Among other faults, most clocks may be wrong at once. They are then off by an hour at most.
void SimFaults::set_clock_wrong(std::size_t machine, Duration length) {
  const Millis most = world_.plan.machines.only_sickness ? 365 * 24h : 1h;
  const auto error = one_of<Millis>(random_, {1min, -1min, most, -most});
  for (SimDaemon* daemon : daemons_of(machine)) {
    daemon->jump_wall(error.count());
    world_.scheduler.after(length, [daemon, error] { daemon->jump_wall(-error.count()); });
  }
}

}  // namespace baton::sim
