// The faults that only a cluster of several centers meets. Managers with copies share some.
#include <algorithm>
#include <utility>

#include "tests/sim/cluster/sim_faults.h"
#include "tests/support/draw.h"

namespace baton::sim {

std::vector<SimDaemon*> SimFaults::shuffled(std::vector<SimDaemon*> group) {
  for (std::size_t i = group.size(); i > 1; i--) std::swap(group[i - 1], group[random_.below(i)]);
  return group;
}

std::vector<SimDaemon*> SimFaults::leader_first() {
  std::vector<SimDaemon*> centers = shuffled(centers_.all());
  std::iter_swap(centers.begin(), std::ranges::find(centers, &centers_.leader()));
  return centers;
}

void SimFaults::lose_leader() {
  using Way = void (SimDaemon::*)(Duration);
  const Way way = one_of<Way>(
      random_, {&SimDaemon::kill, &SimDaemon::cut_power, &SimDaemon::pause, &SimDaemon::restart});
  if (centers_.leader().up()) world_.sometimes.happened("leader lost");
  (centers_.leader().*way)(some_time(10s));
}

void SimFaults::lose_centers() { lose_several(leader_first(), "all centers lost"); }

void SimFaults::lose_several(std::vector<SimDaemon*> group, const char* event_if_all) {
  const bool all = random_.one_in(2);
  if (all) world_.sometimes.happened(event_if_all);
  if (!all) group.erase(group.begin() + (random_.one_in(2) ? 0 : 1));
  if (!all) group.resize(2 + random_.below(group.size() - 1));
  const bool power = !random_.one_in(3);
  for (SimDaemon* daemon : group) {
    const Duration back_after = some_time(4s);
    power ? daemon->cut_power(back_after) : daemon->kill(back_after);
  }
}

SimFaults::Split SimFaults::any_split() {
  return one_of(random_, {Split::kMinority, Split::kFollowers, Split::kOneWay, Split::kBridge,
                          Split::kRandom});
}

void SimFaults::split() {
  const Split shape = any_split();
  constexpr const char* kNames[] = {"leader with a minority", "followers cut off", "split one way",
                                    "centers bridged", "centers cut at random"};
  world_.sometimes.happened(kNames[static_cast<std::size_t>(shape)]);
  split_group(leader_first(), shape);
}

void SimFaults::split_group(std::vector<SimDaemon*> group, Split shape) {
  if (shape == Split::kFollowers || (shape != Split::kMinority && random_.one_in(2)))
    std::ranges::reverse(group);
  // The bridge reaches both sides.
  if (shape == Split::kBridge) group.erase(group.begin() + 1);
  const Duration length = 500ms + some_time(10s);
  const bool resets = random_.one_in(2);  // The followers then elect before the leader has noticed.
  const bool outward = random_.one_in(2);
  const std::size_t side = 1 + random_.below(group.size() / 2);
  for (std::size_t a = 0; a < group.size(); a++) {
    for (std::size_t b = 0; b < group.size(); b++) {
      const bool across = outward ? a < side && b >= side : b < side && a >= side;
      if (shape == Split::kRandom ? a == b || !random_.one_in(3) : !across) continue;
      if (resets) world_.network.reset(group[a]->host(), group[b]->host());
      cut_off(group[a]->host(), group[b]->host(),
              shape != Split::kOneWay && shape != Split::kRandom, length);
    }
  }
}

// The steps are rare, so it also causes an election, or makes a center fall behind.
void SimFaults::cut_at_step() {
  const std::vector<SimDaemon*> centers = leader_first();
  const std::string part = one_of<const char*>(
      random_,
      {".log", ".log", "incoming", "incoming", "snapshots", "archive", "identity", "doubtful"});
  SimDaemon& victim = *centers[random_.below(centers.size())];
  const std::uint64_t operations = 1 + random_.below(part == "incoming" ? 60 : 10);
  if (part == ".log") centers.front()->kill(some_time(3s));
  if (part == "incoming") victim.kill(some_time(10s));
  victim.cut_power_at_step(part, operations, some_time(2s));
}

void SimFaults::damage_tail() {
  SimDaemon& victim = *centers_.all()[random_.below(centers_.size())];
  if (centers_.may_damage()) centers_.damage_tail(victim, some_time(3s));
}

void SimFaults::damage_witness() {
  damage_one_witness(leader_first(), centers_, "witness damaged");
}

// A bare majority commits for a while. Then one of it loses its last commit, and the rest of it is away.
void SimFaults::damage_one_witness(std::vector<SimDaemon*> group, SimGroups& groups,
                                   const char* event) {
  const Duration length = 200ms + some_time(2s);
  for (const std::size_t majority = group.size() / 2 + 1; group.size() > majority; group.pop_back())
    cut_off(group.front()->host(), group.back()->host(), /*both=*/true, length);
  world_.scheduler.after(length - 1ms, [this, group, &groups, event] {
    if (stopped_ || !groups.may_damage()) return;
    SimDaemon* witness = group[random_.below(group.size())];
    if (!groups.damage_tail(*witness, some_time(1s))) return;
    world_.sometimes.happened(event);
    for (SimDaemon* daemon : group) {
      if (daemon != witness) daemon->cut_power(2s + some_time(5s));
    }
  });
}

void SimFaults::lose_one() {
  if (world_.scheduler.now() < one_lost_until_ || !centers_.all_well()) return;
  world_.sometimes.happened("one center lost while all was well");
  fail_one(leader_first(), &SimFaults::put_back_center);
}

void SimFaults::fail_one(const std::vector<SimDaemon*>& group,
                         void (SimFaults::*put_older_disk)(SimDaemon&, Duration)) {
  SimDaemon& victim = *group[random_.one_in(4) ? 1 : 0];
  const Duration length = up_to(random_, 6s);
  one_lost_until_ = world_.scheduler.now() + length + 2s;
  switch (random_.below(9)) {
    case 0:
      return victim.kill(length);
    case 1:
      return victim.cut_power(length);
    case 2:
      return victim.pause(length);
    case 3:
      return victim.restart(length);
    case 4:
      return victim.slow_disk(2s, length);
    case 5:
      return (this->*put_older_disk)(*group[1], length);
    case 6:
      for (const SimDaemon* other : group) world_.network.reset(victim.host(), other->host());
      [[fallthrough]];
    default:
      for (const SimDaemon* other : random_.one_in(2) ? daemons_ : group) {
        if (other != &victim) cut_off(victim.host(), other->host(), /*both=*/true, length);
      }
  }
}

// This is safe only while a leader lives that remembers what the center had.
void SimFaults::put_back_center(SimDaemon& center, Duration age) {
  world_.scheduler.after(age, [this, &center, disk = center.copy_of_disk()] {
    if (stopped_ || &center == &centers_.leader() || !centers_.all_well()) return;
    world_.sometimes.happened("older disk of a center put back");
    centers_.put_back(center, disk);
  });
}

}  // namespace baton::sim
