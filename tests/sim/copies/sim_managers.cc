#include "tests/sim/copies/sim_managers.h"

#include <algorithm>
#include <utility>

#include "proto/replica.pb.h"

#include "center/core/ledger.h"
#include "manager/service/manager_parts.h"

namespace baton::sim {
namespace {

// Enough to reconnect, to retry a fetch, and for two syncs of a slow disk.
constexpr Duration kRepairTime = 8s;

v1::ChannelBeat beat_of(const manager::ManagerParts& manager) {
  v1::ChannelBeat beat;
  manager.shard_copies.fill(beat);
  return beat;
}

bool is_doubtful(const SimDaemon* daemon) {
  return daemon->manager() != nullptr &&
         std::ranges::any_of(beat_of(*daemon->manager()).copy(), &v1::CopyBeat::doubtful);
}

}  // namespace

SimManagers::SimManagers(SimWorld& world, const SimCenters& centers, BootOptions options)
    : world_(world), centers_(centers), options_(std::move(options)), raft_(world) {
  for (std::size_t i = 1; i <= world.plan.managers; i++) {
    SimDaemon& daemon = *daemons_.emplace_back(make("manager" + std::to_string(i)));
    all_.push_back(&daemon);
    if (!world.plan.copies.on && !world.plan.moves.on) continue;
    daemon.set_replicated(std::bind_front(&SimManagers::on_sent, this, std::cref(daemon)));
    daemon.count_logged({"copy deleted", "record repaired"});
    // An outdated copy of a topic is fetched anew under its id.
    daemon.when_logged("copy deleted", [this, &daemon](const std::string& line) {
      const ShardId shard(static_cast<std::uint32_t>(std::stoul(line.substr(line.rfind('=') + 1))));
      if (is_topic_shard(shard)) raft_.forget(daemon.host(), shard.value());
    });
    daemon.when_logged("leading shard",
                       std::bind_front(&SimManagers::on_lead, this, std::cref(daemon)));
  }
}

std::unique_ptr<SimDaemon> SimManagers::make(const std::string& host) {
  return std::make_unique<SimDaemon>(
      world_, host, [this, host](NodeContext context, OnFailed on_failed) {
        BootOptions options = options_;
        options.trust_tail = trusted_.erase(host) > 0;
        options.move_rate = world_.plan.moves.rate;
        if (const std::size_t zones = world_.plan.moves.zones; zones > 0)
          options.zone = "zone" + std::to_string(static_cast<std::size_t>(host.back()) % zones);
        return boot_manager(host, options)(context, std::move(on_failed));
      });
}

void SimManagers::look_after() {
  for (SimDaemon* daemon : all_) daemon->bury_if_dead();
  if (!repair_deadlines_.empty()) update_repair_deadlines();
  if (world_.plan.copies.one_fails && !world_.healed &&
      world_.scheduler.now() >= checked_at_ + 100ms)
    check_served();
}

// ---- watching ----

SimManagers::Seen& SimManagers::seen(const SimDaemon& manager) {
  Seen& seen = seen_[manager.host()];
  if (seen.life != manager.lives()) seen = {.life = manager.lives(), .owned = {}};
  return seen;
}

void SimManagers::on_sent(const SimDaemon& manager, v1::FrameType type,
                          const google::protobuf::MessageLite& message) {
  raft_.sent(manager.host(), manager.lives(), type, message);
  const auto* fetch =
      type == v1::COPY_FETCH ? dynamic_cast<const v1::CopyFetch*>(&message) : nullptr;
  if (fetch != nullptr && fetch->from() != 0 && !harmed_.empty()) {
    repair_deadlines_[{manager.host(), ShardId(fetch->shard())}] =
        world_.scheduler.now() + kRepairTime;
  }
  const auto* part = type == v1::COPY_PART ? dynamic_cast<const v1::CopyPart*>(&message) : nullptr;
  if (part == nullptr || part->last() == 0 || manager.manager() == nullptr) return;
  world_.sometimes.happened(part->collected() ? "collected stretch transferred"
                                              : "batches transferred");
  Seen& own = seen(manager);
  const SimTime now = world_.scheduler.now();
  const bool goes_on = now - std::exchange(own.part_sent_at, now) < 200ms;
  const std::uint64_t collected = manager.manager()->context.metrics.stretches_collected;
  if (std::exchange(own.collected, collected) != collected && goes_on)
    world_.sometimes.happened("collection during a transfer");
}

void SimManagers::on_lead(const SimDaemon& manager, const std::string& line) {
  if (manager.manager() == nullptr) return;  // It has lost power.
  if (line.ends_with("as=topic")) return;
  if (line.ends_with("as=keeper")) return world_.sometimes.happened("keeper led");
  if (!seen(manager).owned.insert(manager.manager()->logs.active()->shard()).second)
    world_.sometimes.happened("deposed owner returned");
}

// A slow disk holds a shard up for two syncs of up to two seconds.
void SimManagers::check_served() {
  const SimTime now = checked_at_ = world_.scheduler.now();
  const center::Ledger* ledger = centers_.ledger();
  if (ledger == nullptr) return;
  for (const center::PlacedShard& shard : ledger->placed_shards()) {
    const ShardId id = shard.view.shard;
    const auto leads = [id](const SimDaemon* daemon) {
      const manager::ManagerParts* parts = daemon->paused() ? nullptr : daemon->manager();
      const manager::PayloadLog* log = parts == nullptr ? nullptr : parts->logs.stored(id);
      return log != nullptr && parts->logs.role(id).is_accepted();
    };
    if (shard.view.removed || shard.group.count(&center::Copy::voter) < kCopiesOfShard ||
        std::ranges::any_of(all_, leads))
      served_at_[id] = now;
    const SimTime served_at = served_at_.try_emplace(id, now).first->second;
    if (now - served_at > 10 * world_.plan.copies.election_timeout + 4s &&
        !std::exchange(stalled_, true))
      world_.fail("only one manager fails, but nobody serves shard " + std::to_string(id.value()));
  }
}

bool SimManagers::all_connected() const {
  for (const SimDaemon* from : all_) {
    if (!from->up() || from->paused()) return false;
    for (const SimDaemon* to : all_) {
      if (!world_.network.open_way(from->host(), to->host())) return false;
    }
  }
  return true;
}

// Only one manager may have the missing record, so the time starts again while any is unreachable.
void SimManagers::update_repair_deadlines() {
  const SimTime now = world_.scheduler.now();
  std::erase_if(repair_deadlines_, [now](const auto& entry) { return entry.second < now; });
  if (all_connected()) return;
  for (auto& [copy, deadline] : repair_deadlines_) deadline = now + kRepairTime;
}

bool SimManagers::all_well() const {
  const center::Ledger* ledger = centers_.ledger();
  if (ledger == nullptr) return false;
  std::map<ShardId, std::set<std::uint64_t>> held;
  for (const SimDaemon* daemon : all_) {
    const manager::ManagerParts* parts = daemon->manager();
    if (parts == nullptr || !parts->may_append()) return false;
    const v1::ChannelBeat beat = beat_of(*parts);
    for (const v1::CopyBeat& copy : beat.copy()) {
      if (copy.doubtful()) return false;
      held[ShardId(copy.shard())].insert(copy.id());
    }
  }
  return std::ranges::all_of(ledger->placed_shards(), [&held](const center::PlacedShard& shard) {
    const auto is_well = [&](const center::Copy& copy) {
      return copy.wanted && copy.voter && held[shard.view.shard].contains(copy.id);
    };
    return shard.view.removed || (shard.group.copies.size() == kCopiesOfShard &&
                                  std::ranges::all_of(shard.group.copies, is_well));
  });
}

// A copy that should have been deleted counts against it.
bool SimManagers::are_level() const {
  std::map<ShardId, std::vector<Lsn>> ends;
  for (const SimDaemon* daemon : all_) {
    for (const auto& [shard, log] : daemon->manager()->logs.all()) {
      const auto& closed = log->stretches().all();
      if (!closed.empty() && !closed.back().empty() && !log->closed_stretch(closed.back().first))
        return false;
      ends[shard].push_back(log->durable_lsn());
    }
  }
  return std::ranges::all_of(
      centers_.ledger()->placed_shards(), [&ends](const center::PlacedShard& shard) {
        const std::vector<Lsn>& own = ends[shard.view.shard];
        return shard.view.removed ? own.empty() : own == std::vector(kCopiesOfShard, own.front());
      });
}

// ---- faults ----

bool SimManagers::damage_tail(SimDaemon& manager, Duration back_after) {
  if (!manager.damage_tail(back_after)) return false;
  raft_.forget(manager.host());
  harmed_.insert(manager.host());
  world_.sometimes.happened("tail of a copy damaged");
  return true;
}

void SimManagers::damage_payload(SimDaemon& manager, Duration back_after) {
  if (!manager.damage_copy(back_after)) return;
  damaged_ = &manager;
  harmed_.insert(manager.host());
  raft_.forget(manager.host());
  world_.sometimes.happened("payload of a copy damaged");
}

void SimManagers::put_back(SimDaemon& manager, const SimDisk& disk) {
  raft_.forget(manager.host());
  manager.put_back(disk, 100ms);
}

void SimManagers::lose_disk(SimDaemon& manager) {
  harmed_.erase(manager.host());
  manager.keep_down(true);
  manager.swap_disk();
}

bool SimManagers::has_doubts() const { return std::ranges::any_of(all_, is_doubtful); }

void SimManagers::trust_tails() {
  for (SimDaemon* daemon : all_) {
    if (!is_doubtful(daemon)) continue;
    world_.trace(daemon->host() + " gets --trust-tail");
    world_.sometimes.happened("tail of a copy trusted");
    trusted_.insert(daemon->host());
    daemon->kill(100ms);
  }
}

}  // namespace baton::sim
