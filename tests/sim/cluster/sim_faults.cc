#include "tests/sim/cluster/sim_faults.h"

#include <utility>

#include "tests/support/draw.h"

namespace baton::sim {

std::span<const SimFaults::Kind> SimFaults::kinds() {
  using W = FaultWeights;
  using F = SimFaults;
  static constexpr Kind kKinds[] = {
      {"kill", &W::kill_process, &F::kill_process},
      {"power-cut", &W::power_cut, &F::power_cut},
      {"cut-at-write", &W::cut_at_write, &F::cut_at_write},
      {"pause", &W::pause, &F::pause},
      {"restart", &W::restart, &F::restart},
      {"reset", &W::reset, &F::reset},
      {"cut-frame", &W::cut_frame, &F::cut_frame},
      {"half-open", &W::half_open, &F::half_open},
      {"partition", &W::partition, &F::partition},
      {"isolate", &W::isolate, &F::isolate},
      {"slow", &W::slow, &F::slow},
      {"wall-jump", &W::wall_jump, &F::wall_jump},
      {"disk-error", &W::disk_error, &F::disk_error},
      {"read-error", &W::read_error, &F::read_error},
      {"disk-full", &W::disk_full, &F::disk_full},
      {"disk-slow", &W::disk_slow, &F::disk_slow},
      {"put-back", &W::put_back, &F::put_back},
      {"copy", &W::copy, &F::copy},
      {"damage", &W::damage, &F::damage},
      {"client-vanish", &W::client_vanish, &F::client_vanish},
      {"client-pause", &W::client_pause, &F::client_pause},
      {"lose-leader", &W::lose_leader, &F::lose_leader},
      {"lose-centers", &W::lose_centers, &F::lose_centers},
      {"split", &W::split, &F::split},
      {"cut-at-step", &W::cut_at_step, &F::cut_at_step},
      {"damage-tail", &W::damage_tail, &F::damage_tail},
      {"damage-witness", &W::damage_witness, &F::damage_witness},
      {"lose-one", &W::lose_one, &F::lose_one},
      {"lose-managers", &W::lose_managers, &F::lose_managers},
      {"split-managers", &W::split_managers, &F::split_managers},
      {"cut-at-copy-step", &W::cut_at_copy_step, &F::cut_at_copy_step},
      {"damage-copy-tail", &W::damage_copy_tail, &F::damage_copy_tail},
      {"damage-copy-witness", &W::damage_copy_witness, &F::damage_copy_witness},
      {"outage", &W::outage, &F::outage},
      {"damage-copy", &W::damage_copy, &F::damage_copy},
      {"lose-one-manager", &W::lose_one_manager, &F::lose_one_manager},
      {"sick-full-disk", &W::sick_full_disk, &F::sicken<Sickness::kFullDisk>},
      {"sick-slow-disk", &W::sick_slow_disk, &F::sicken<Sickness::kSlowDisk>},
      {"sick-broken-link", &W::sick_broken_link, &F::sicken<Sickness::kBrokenLink>},
      {"sick-narrow-link", &W::sick_narrow_link, &F::sicken<Sickness::kNarrowLink>},
      {"sick-wrong-clock", &W::sick_wrong_clock, &F::sicken<Sickness::kWrongClock>},
  };
  return kKinds;
}

FaultWeights no_faults() {
  FaultWeights weights;
  for (const SimFaults::Kind& kind : SimFaults::kinds()) weights.*kind.weight = 0;
  return weights;
}

SimFaults::SimFaults(SimWorld& world, SimCenters& centers, SimManagers& managers,
                     std::vector<SimDaemon*> daemons, std::vector<SimClient*> clients)
    : world_(world),
      centers_(centers),
      managers_(managers),
      daemons_(std::move(daemons)),
      clients_(std::move(clients)),
      random_(world.scheduler.random().fork()),
      weights_(world.plan.weights.quiet) {
  for (const Kind& kind : kinds()) weights_ += world.plan.weights.*kind.weight;
}

void SimFaults::start() { plan_next(); }

void SimFaults::stop() {
  stopped_ = true;
  world_.trace("everything heals");
  world_.network.heal();
  for (const auto& copy : copies_) end_copy(*copy);
  for (SimDaemon* daemon : daemons_) daemon->heal();
  for (SimClient* client : clients_) client->come_back();
}

void SimFaults::plan_next() {
  world_.scheduler.after(up_to(random_, 2 * world_.plan.fault_interval), [this] {
    if (stopped_) return;
    inject_one();
    plan_next();
  });
}

void SimFaults::inject_one() {
  const FaultWeights& weights = world_.plan.weights;
  if (weights_ == 0) return;
  std::uint64_t drawn = random_.below(weights_);
  if (drawn < weights.quiet) return;
  drawn -= weights.quiet;
  for (const Kind& kind : kinds()) {
    if (drawn < weights.*kind.weight) return (this->*kind.inject)();
    drawn -= weights.*kind.weight;
  }
}

void SimFaults::kill_process() { any_daemon().kill(some_time(10s)); }

void SimFaults::power_cut() { any_daemon().cut_power(some_time(15s)); }

void SimFaults::cut_at_write() {
  any_daemon().cut_power_at_write(1 + random_.below(40), some_time(5s));
}

void SimFaults::pause() { any_daemon().pause(some_time(8s)); }

void SimFaults::restart() { any_daemon().restart(some_time(3s)); }

void SimFaults::reset() {
  if (world_.network.reset_one()) world_.trace("a connection is reset");
}

void SimFaults::cut_frame() {
  if (world_.network.cut_one(random_.one_in(2) ? 100 : 5000))
    world_.trace("a connection will be cut");
}

void SimFaults::half_open() {
  if (world_.network.half_open_one()) world_.trace("a connection is half forgotten");
}

void SimFaults::partition() {
  const std::string from = any_host();
  const std::string to = any_host();
  if (from == to) return;
  const bool both = random_.one_in(2);
  cut_off(from, to, both, some_time(10s));
}

void SimFaults::isolate() {
  const std::string& manager = any_manager().host();
  const bool inward = random_.one_in(2);
  const bool both = !random_.one_in(3);
  const Duration length = 3s + some_time(9s);
  std::vector<SimDaemon*> centers = leader_first();
  if (centers.size() > 1 && random_.one_in(2)) {
    centers.resize(1 + random_.below(centers.size() - 1));
    world_.sometimes.happened("manager cut from some centers");
  }
  for (const SimDaemon* center : centers)
    cut_off(inward ? center->host() : manager, inward ? manager : center->host(), both, length);
}

void SimFaults::cut_off(const std::string& from, const std::string& to, bool both,
                        Duration length) {
  world_.trace(from + (both ? " is cut off from " : " cannot reach ") + to);
  world_.sometimes.happened(both ? "partition" : "one-way partition");
  world_.network.block(from, to);
  if (both) world_.network.block(to, from);
  world_.scheduler.after(length, [this, from, to] {
    world_.network.unblock(from, to);
    world_.network.unblock(to, from);
  });
}

void SimFaults::slow() {
  world_.trace("the network is slow");
  world_.network.set_quality({5ms, random_.one_in(2) ? Duration(100ms) : Duration(900ms)});
  world_.scheduler.after(some_time(6s),
                         [this] { world_.network.set_quality(world_.plan.network); });
}

void SimFaults::wall_jump() {
  // Up to an hour.
  const auto ms = static_cast<std::int64_t>(random_.below(7'200'000)) - 3'600'000;
  any_daemon().jump_wall(ms);
}

void SimFaults::disk_error() {
  static constexpr Fault kFaults[] = {Fault::kError, Fault::kNoSpace, Fault::kShortWrite,
                                      Fault::kCleanPages};
  any_daemon().fail_disk(1 + random_.below(40), kFaults[random_.below(4)], random_.one_in(2));
}

void SimFaults::read_error() { any_daemon().fail_read(1 + random_.below(40)); }

void SimFaults::disk_full() {
  // Above the daemons' free space floor, below it, and almost full.
  static constexpr std::uint64_t kLeft[] = {100'000, 30'000, 8'000, 300};
  any_daemon().fill_disk(kLeft[random_.below(4)], some_time(10s));
}

void SimFaults::disk_slow() {
  any_daemon().slow_disk(random_.one_in(2) ? Duration(100ms) : Duration(1500ms), some_time(5s));
}

void SimFaults::put_back() {
  SimDaemon& manager = any_manager();
  if (manager.is_new()) return;  // An empty directory under a known name would be refused.
  const SimTime copied_at = world_.scheduler.now();
  world_.trace("the disk of " + manager.host() + " is copied");
  world_.scheduler.after(some_time(10s),
                         [this, &manager, copied_at, disk = manager.copy_of_disk()] {
                           if (stopped_) return;
                           world_.make_uncertain(copied_at, world_.scheduler.now());
                           manager.put_back(disk, some_time(5s));
                         });
}

void SimFaults::copy() {
  SimDaemon& manager = any_manager();
  if (manager.is_new()) return;
  const SimTime copied_at = world_.scheduler.now();
  const std::string host = manager.host() + "-copy" + std::to_string(copies_.size());
  copies_.push_back(managers_.make(host));
  SimDaemon& twin = *copies_.back();
  twin.set_disk(manager.copy_of_disk());
  // Refusing either of the two is correct.
  twin.forgive_refusals();
  manager.forgive_refusals();
  world_.sometimes.happened("copy of a directory started");
  const Duration length = some_time(20s);
  // Confirmations are in doubt only if the copy replaces the original, and only until the original
  // is certainly back.
  const auto doubt = [this, copied_at, length](const auto&) {
    world_.make_uncertain(copied_at, copied_at + length + 30s);
    world_.copy_took_over = true;
  };
  twin.when_logged("registered", doubt);
  manager.when_logged("registration refused", doubt);
  manager.when_logged("shard sealed", doubt);
  twin.when_logged("leading shard",
                   [this, &twin, &manager](const auto&) { heirs_[&twin] = &manager; });
  twin.start();
  world_.scheduler.after(length, [this, &twin] { end_copy(twin); });
}

// If a shard has moved to the twin, its directory may have the only copy. The operator then keeps that one.
void SimFaults::end_copy(SimDaemon& twin) {
  twin.shut_down();
  const auto heir = heirs_.extract(&twin);
  if (!heir) return;
  SimDaemon& original = *heir.mapped();
  world_.trace(original.host() + " gets the directory of " + twin.host());
  original.shut_down();
  original.set_disk(twin.copy_of_disk());
  if (!stopped_) original.start();
}

void SimFaults::damage() { any_manager().damage_payload(some_time(3s)); }

void SimFaults::client_vanish() {
  any_client().vanish(random_.one_in(3) ? Death::kMachine : Death::kProcess, some_time(8s));
}

void SimFaults::client_pause() { any_client().pause(some_time(2 * world_.plan.lease + 5s)); }

const std::string& SimFaults::any_host() {
  const std::uint64_t drawn = random_.below(2 * daemons_.size() + clients_.size());
  // Pick daemons twice as often, since their links matter most.
  if (drawn < 2 * daemons_.size()) return daemons_[drawn / 2]->host();
  return clients_[drawn - 2 * daemons_.size()]->host();
}

Duration SimFaults::some_time(Duration max) {
  return up_to(random_, random_.one_in(3) ? max : max / 10);
}

}  // namespace baton::sim
