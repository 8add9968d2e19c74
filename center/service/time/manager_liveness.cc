#include "center/service/time/manager_liveness.h"

#include <algorithm>
#include <set>

namespace baton::center {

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
  known.sessions = beat.sessions();
  known.copies.emplace(beat.copy().begin(), beat.copy().end());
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
  std::vector<std::int64_t> readings{own.ms};
  for (const auto& [manager, wall] : walls(own, now)) readings.push_back(wall);
  std::ranges::sort(readings);
  const std::size_t managers = readings.size() - 1;
  return {{readings[managers / 2]}, {readings[readings.size() / 2]}, managers};
}

ManagerLiveness::Middle ManagerLiveness::wide_middle_walls(WallTime own, MonoTime now) const {
  std::vector<WallTime> readings;
  for (const auto& [manager, wall] : walls(own, now)) readings.push_back({wall});
  std::ranges::sort(readings);
  Middle middle = middle_walls(own, now);
  if (readings.empty()) return middle;
  middle.low = std::min(middle.low, readings[(readings.size() - 1) / 2]);
  middle.high = std::max(middle.high, readings[readings.size() / 2]);
  return middle;
}

ManagerLiveness::ClockOffsets ManagerLiveness::clock_offsets(WallTime own, MonoTime now) const {
  const std::map<Incarnation, std::int64_t> all = walls(own, now);
  const Middle middle = middle_walls(own, now);
  // With two middle readings, take the value between them that is closest to ours. If only two
  // clocks disagree, either may be wrong, and naming the manager is the more useful report.
  const std::int64_t most = std::clamp(own, middle.low, middle.high).ms;
  ClockOffsets offsets{Millis(own.ms - most), {}};
  for (const auto& [manager, wall] : all) offsets.managers[manager] = Millis(wall - most);
  return offsets;
}

}  // namespace baton::center
