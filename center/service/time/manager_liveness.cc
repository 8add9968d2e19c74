#include "center/service/time/manager_liveness.h"

#include <algorithm>
#include <cstdlib>
#include <set>

#include "center/storage/wire_values.h"

namespace baton::center {
namespace {

bool clocks_agree(WallTime a, WallTime b) {
  return std::abs(a.ms - b.ms) <= ManagerLiveness::kClocksAgreeWithin.count();
}

// REQUIRES: there is a reading.
ManagerLiveness::Middle middle_of(std::vector<WallTime> readings) {
  std::ranges::sort(readings);
  const WallTime low = readings[(readings.size() - 1) / 2];
  const auto agreeing =
      std::ranges::count_if(readings, [low](WallTime one) { return clocks_agree(one, low); });
  return {.low = low,
          .high = readings[readings.size() / 2],
          .clocks = readings.size(),
          .agreeing = static_cast<std::size_t>(agreeing)};
}

}  // namespace

void ManagerLiveness::start(MonoTime now) {
  last_check_ = now;
  grace_until_ = now + kStartGrace;
  proposed_at_.clear();
}

void ManagerLiveness::heard(Incarnation manager, MonoTime now) { beats_[manager].heard_at = now; }

void ManagerLiveness::beat(Incarnation manager, const v1::ChannelBeat& beat, WallTime own,
                           MonoTime now) {
  Beat& known = beats_[manager];
  known.heard_at = now;
  known.wall = WallTime{beat.wall_ms()};
  known.wall_at = now;
  known.own_wall = own;
  known.boot = from_wire(beat.boot());
  known.sessions = beat.sessions();
  known.health = beat.health();
  if (beat.has_storage()) known.storage = beat.storage();
  if (!known.copies) known.copies.emplace();
  known.copies->assign(beat.copy().begin(), beat.copy().end());
  if (beat.shard() != 0) known.durable_end[ShardId(beat.shard())] = Offset(beat.durable_end());
}

std::vector<ShardOffline> ManagerLiveness::check(MonoTime now,
                                                 const std::vector<ManagerView>& managers) {
  // If this center was stalled, beats may still be unread. Do not count that time as silence.
  const Duration asleep = now - last_check_ - kCheckInterval;
  if (asleep > kCheckInterval) {
    for (auto& [manager, beat] : beats_) beat.heard_at += asleep;
    grace_until_ = std::max(grace_until_, now + kCheckInterval);
  }
  if (now - last_check_ > kSleep) awake_at_ = now + 2 * dead_after_;
  last_check_ = now;
  forget_gone(managers);

  std::vector<ShardOffline> offline;
  if (now < grace_until_) return offline;
  for (const ManagerView& manager : managers) {
    const auto beat = beats_.find(manager.incarnation);
    if (beat != beats_.end() && now - beat->second.heard_at <= dead_after_) continue;
    for (const ShardView& shard : manager.shards) {
      if (!shard.online) continue;
      const auto [proposed, is_new] = proposed_at_.try_emplace(shard.shard, now);
      if (!is_new && now - proposed->second < dead_after_) continue;
      proposed->second = now;
      offline.push_back({shard.shard, shard.epoch, shard.life});
    }
  }
  return offline;
}

void ManagerLiveness::forget_gone(const std::vector<ManagerView>& managers) {
  std::set<Incarnation> current;
  for (const ManagerView& manager : managers) current.insert(manager.incarnation);
  std::erase_if(beats_, [&](const auto& known) { return !current.contains(known.first); });
}

const ManagerLiveness::Beat* ManagerLiveness::find(Incarnation manager) const {
  const auto beat = beats_.find(manager);
  return beat == beats_.end() ? nullptr : &beat->second;
}

std::optional<Offset> ManagerLiveness::durable_end(ShardId shard) const {
  for (const auto& [manager, beat] : beats_) {
    if (const auto end = beat.durable_end.find(shard); end != beat.durable_end.end()) {
      return end->second;
    }
  }
  return std::nullopt;
}

std::map<Incarnation, std::int64_t> ManagerLiveness::walls(WallTime own, MonoTime now) const {
  std::map<Incarnation, std::int64_t> walls;
  for (const auto& [manager, beat] : beats_) {
    if (beat.wall.ms == 0 || now - beat.wall_at > dead_after_) continue;
    // The monotonic clock may run fast, and the wall clock may be set. Take the one that has moved
    // less, because a calendar that is ahead starts tasks early.
    const Millis passed = std::min(std::chrono::duration_cast<Millis>(now - beat.wall_at),
                                   Millis(own.ms - beat.own_wall.ms));
    walls[manager] = beat.wall.ms + std::max(passed, Millis(0)).count();
  }
  return walls;
}

ManagerLiveness::Middle ManagerLiveness::middle_walls(WallTime own, MonoTime now) const {
  const std::map<Incarnation, std::int64_t> all = walls(own, now);
  std::vector<WallTime> clocks{own};
  std::vector<Uuid> boots{boot_};
  for (const auto& [manager, wall] : all) {
    const Uuid boot = beats_.at(manager).boot;
    std::size_t same = 0;
    while (same < clocks.size() &&
           !(boot && boot == boots[same] && clocks_agree(clocks[same], {wall})))
      ++same;
    if (same < clocks.size()) continue;
    clocks.push_back({wall});
    boots.push_back(boot);
  }
  Middle middle = middle_of(std::move(clocks));
  middle.managers = all.size();
  return middle;
}

ManagerLiveness::Middle ManagerLiveness::wide_middle_walls(WallTime own, MonoTime now) const {
  std::vector<WallTime> readings;
  for (const auto& [manager, wall] : walls(own, now)) readings.push_back({wall});
  Middle middle = middle_walls(own, now);
  if (readings.empty()) return middle;
  const Middle of_managers = middle_of(std::move(readings));
  middle.low = std::min(middle.low, of_managers.low);
  middle.high = std::max(middle.high, of_managers.high);
  return middle;
}

ManagerLiveness::ClockOffsets ManagerLiveness::clock_offsets(WallTime own, MonoTime now) const {
  const std::map<Incarnation, std::int64_t> all = walls(own, now);
  std::vector<WallTime> readings{own};
  for (const auto& [manager, wall] : all) readings.push_back({wall});
  const Middle of_daemons = middle_of(std::move(readings));
  const Middle of_clocks = middle_walls(own, now);
  // In a tie between clocks, either may be wrong. Naming the fewer daemons is then the more useful
  // report, and naming a manager is more useful than naming this center.
  const std::int64_t most =
      std::clamp(std::clamp(own, of_daemons.low, of_daemons.high), of_clocks.low, of_clocks.high)
          .ms;
  ClockOffsets offsets{Millis(own.ms - most), {}};
  for (const auto& [manager, wall] : all) offsets.managers[manager] = Millis(wall - most);
  return offsets;
}

}  // namespace baton::center
