// The faults that only a cluster of several centers meets.
#include <algorithm>
#include <utility>

#include "tests/sim/cluster/sim_faults.h"
#include "tests/support/draw.h"

namespace baton::sim {

std::vector<SimDaemon*> SimFaults::leader_first() {
  std::vector<SimDaemon*> centers = centers_.all();
  for (std::size_t i = centers.size(); i > 1; i--)
    std::swap(centers[i - 1], centers[random_.below(i)]);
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

void SimFaults::lose_centers() {
  std::vector<SimDaemon*> centers = leader_first();
  const bool all = random_.one_in(2);
  if (all) world_.sometimes.happened("all centers lost");
  if (!all) centers.erase(centers.begin() + (random_.one_in(2) ? 0 : 1));
  if (!all) centers.resize(2 + random_.below(centers.size() - 1));
  const bool power = !random_.one_in(3);
  for (SimDaemon* center : centers) {
    const Duration back_after = some_time(4s);
    power ? center->cut_power(back_after) : center->kill(back_after);
  }
}

void SimFaults::split() {
  enum class Shape : std::uint8_t { kMinority, kFollowers, kOneWay, kBridge, kRandom };
  const Shape shape = one_of(random_, {Shape::kMinority, Shape::kFollowers, Shape::kOneWay,
                                       Shape::kBridge, Shape::kRandom});
  constexpr const char* kNames[] = {"leader with a minority", "followers cut off", "split one way",
                                    "centers bridged", "centers cut at random"};
  world_.sometimes.happened(kNames[static_cast<std::size_t>(shape)]);
  std::vector<SimDaemon*> centers = leader_first();
  if (shape == Shape::kFollowers || (shape != Shape::kMinority && random_.one_in(2)))
    std::ranges::reverse(centers);
  // The bridge reaches both sides.
  if (shape == Shape::kBridge) centers.erase(centers.begin() + 1);
  const Duration length = 500ms + some_time(10s);
  const bool resets = random_.one_in(2);  // The followers then elect before the leader has noticed.
  const bool outward = random_.one_in(2);
  const std::size_t side = 1 + random_.below(centers.size() / 2);
  for (std::size_t a = 0; a < centers.size(); a++) {
    for (std::size_t b = 0; b < centers.size(); b++) {
      const bool across = outward ? a < side && b >= side : b < side && a >= side;
      if (shape == Shape::kRandom ? a == b || !random_.one_in(3) : !across) continue;
      if (resets) world_.network.reset(centers[a]->host(), centers[b]->host());
      cut_off(centers[a]->host(), centers[b]->host(),
              shape != Shape::kOneWay && shape != Shape::kRandom, length);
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

// A bare majority commits for a while. Then one of it loses its last commit, and the rest of it is away.
void SimFaults::damage_witness() {
  std::vector<SimDaemon*> majority = leader_first();
  const Duration length = 200ms + some_time(2s);
  for (; majority.size() > centers_.size() / 2 + 1; majority.pop_back())
    cut_off(majority.front()->host(), majority.back()->host(), /*both=*/true, length);
  world_.scheduler.after(length - 1ms, [this, majority] {
    if (stopped_ || !centers_.may_damage()) return;
    SimDaemon* witness = majority[random_.below(majority.size())];
    if (!centers_.damage_tail(*witness, some_time(1s))) return;
    world_.sometimes.happened("witness damaged");
    for (SimDaemon* center : majority) {
      if (center != witness) center->cut_power(2s + some_time(5s));
    }
  });
}

void SimFaults::lose_one() {
  if (world_.scheduler.now() < one_lost_until_ || !centers_.all_well()) return;
  world_.sometimes.happened("one center lost while all was well");
  const std::vector<SimDaemon*> centers = leader_first();
  SimDaemon& victim = *centers[random_.one_in(4) ? 1 : 0];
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
      return put_back_center(*centers[1], length);
    case 6:
      for (const SimDaemon* other : centers) world_.network.reset(victim.host(), other->host());
      [[fallthrough]];
    default:
      for (const SimDaemon* other : random_.one_in(2) ? daemons_ : centers) {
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
