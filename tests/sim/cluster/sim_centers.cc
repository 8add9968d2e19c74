#include "tests/sim/cluster/sim_centers.h"

#include <algorithm>
#include <utility>

#include "center/core/ledger.h"
#include "center/service/center_node.h"

namespace baton::sim {

std::vector<std::string> center_hosts(const CentersPlan& plan) {
  if (!plan.several()) return {"center"};
  std::vector<std::string> hosts;
  hosts.reserve(plan.count);
  for (std::size_t i = 1; i <= plan.count; i++) hosts.push_back("center" + std::to_string(i));
  return hosts;
}

SimCenters::SimCenters(SimWorld& world, const BootOptions& options) : world_(world), raft_(world) {
  for (const std::string& host : center_hosts(world.plan.centers)) {
    const Boot boot = [this, options, i = size()](NodeContext context, OnFailed on_failed) {
      return boot_center(options, seat_of(i))(context, std::move(on_failed));
    };
    SimDaemon& daemon = *daemons_.emplace_back(std::make_unique<SimDaemon>(world, host, boot));
    all_.push_back(&daemon);
    daemon.when_logged("upgrade is final", [&world](const auto&) { world.has_level_6 = true; });
    if (!world.plan.centers.several()) continue;
    daemon.count_logged({"caught up by transfer", "tail in doubt"});
    daemon.set_replicated([this, &daemon](v1::FrameType type, const auto& message) {
      raft_.sent(daemon.host(), daemon.lives(), type, message);
    });
  }
  leader_ = all_.front();
  seen_.resize(size());
}

CenterSeat SimCenters::seat_of(std::size_t i) const {
  const CentersPlan& plan = world_.plan.centers;
  CenterSeat seat{all_[i]->host(), {}, plan.election_timeout, plan.lag_bytes_max};
  const std::size_t peers = complete_ || i >= plan.founders ? plan.count : plan.founders;
  for (std::size_t peer = 0; peers > 1 && peer < peers; peer++)
    seat.peers[all_[peer]->host()] = center_address(all_[peer]->host());
  return seat;
}

std::vector<SimReplica> SimCenters::replicas() const {
  std::vector<SimReplica> replicas;
  replicas.reserve(size());
  for (const SimDaemon* daemon : all_)
    replicas.push_back({daemon->host(), daemon->center(), daemon->disk()});
  return replicas;
}

const center::Ledger* SimCenters::ledger() const {
  for (const SimDaemon* daemon : all_) {
    if (daemon->center() == nullptr) continue;
    const center::CenterRole role = daemon->center()->role();
    if (role.serving && role.term >= term_) return &role.ledger;
  }
  return nullptr;
}

bool SimCenters::all_well() const {
  return complete_ && std::ranges::all_of(all_, [](const SimDaemon* daemon) {
           return daemon->center() != nullptr && daemon->center()->state().no_quorum.empty();
         });
}

void SimCenters::put_back(SimDaemon& center, const SimDisk& disk) {
  raft_.forget(center.host());
  center.put_back(disk, 100ms);
}

bool SimCenters::damage_tail(SimDaemon& center, Duration back_after) {
  if (!center.damage_tail(back_after)) return false;
  damaged_ = &center;
  raft_.forget(center.host());
  return true;
}

void SimCenters::look_after() {
  for (std::size_t i = 0; i < size(); i++) {
    if (size() > 1) watch(*all_[i], seen_[i]);
    all_[i]->bury_if_dead();
  }
  if (size() > 1) check_stall();
}

// The last faults may outlast the healing by ten seconds.
void SimCenters::check_stall() {
  const CentersPlan& plan = world_.plan.centers;
  const SimTime now = world_.scheduler.now();
  const bool only_one_fails = plan.unnoticed && complete_;
  if (!world_.healed && !only_one_fails) served_at_ = now;
  const Duration allowed = 10 * plan.election_timeout + (only_one_fails ? 2s : 15s);
  if (now - served_at_ > allowed && !std::exchange(stalled_, true))
    world_.fail("no center serves for too long");
}

void SimCenters::watch(SimDaemon& daemon, Seen& seen) {
  const center::CenterNode* center = daemon.center();
  if (center == nullptr) return;
  const center::CenterRole role = center->role();
  if (damaged_ == &daemon && (role.serving || role.following)) damaged_ = nullptr;
  if (role.serving && role.term >= term_ && !daemon.paused()) served_at_ = world_.scheduler.now();
  if (role.serving && role.term > term_) {
    term_ = role.term;
    if (std::exchange(leader_, &daemon) != &daemon) world_.sometimes.happened("lead moved");
  }
  const Lsn index = role.ledger.index();
  // The clock tells apart entries that change no task.
  const std::uint64_t hash =
      role.ledger.state_hash() + static_cast<std::uint64_t>(role.ledger.clock().count());
  if (seen.index == index && seen.hash == hash) return;
  seen = {index, hash};
  if (hashes_.try_emplace(index, hash).first->second != hash && !std::exchange(differed_, true))
    world_.fail("two ledgers differ: " + daemon.host() + " after entry " +
                std::to_string(index.value()));
}

}  // namespace baton::sim
