// ManagerLiveness: tracks when each manager was last heard from, and which shards to declare
// offline.
//
// A manager's shards go offline after `dead_after` of silence, so that tasks are not granted whose
// payloads cannot be fetched. Time in which this center was stalled does not count as silence.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "proto/center.pb.h"

#include "center/core/views.h"
#include "common/base/time.h"

namespace baton::center {

class ManagerLiveness {
 public:
  // The latest information about one incarnation.
  struct Beat {
    MonoTime heard_at{};
    WallTime wall;       // The manager's wall clock in its last beat.
    MonoTime wall_at{};  // When that beat arrived.
    WallTime own_wall;   // The center's wall clock at that time.
    Uuid boot;           // The boot id of the manager's machine, if it has told that.
    std::map<ShardId, Offset> durable_end;
    std::uint64_t sessions = 0;
    std::optional<std::vector<v1::CopyBeat>> copies;  // Unset before the first beat.
    v1::Health health;
    std::optional<v1::Storage> storage;  // Unset if the manager is older than level 7.
  };

  static constexpr Millis kCheckInterval = std::chrono::milliseconds(50);
  // Silence is ignored for this long after a start, because managers reconnect with backoff.
  static constexpr Millis kStartGrace = std::chrono::seconds(2);

  // Wall clocks agree if they are at most this far apart.
  static constexpr Millis kClocksAgreeWithin = std::chrono::seconds(10);

  // `boot` is the boot id of this center's machine.
  explicit ManagerLiveness(Duration dead_after, Uuid boot = {})
      : dead_after_(dead_after), boot_(boot) {}

  // Starts the grace period. Call this when leadership begins.
  void start(MonoTime now);

  // Any frame is a sign of life.
  void heard(Incarnation manager, MonoTime now);
  // `own` is this center's wall clock.
  void beat(Incarnation manager, const v1::ChannelBeat& beat, WallTime own, MonoTime now);

  // Call this every kCheckInterval. Returns the commands to propose. A shard is returned at most
  // once per `dead_after`.
  std::vector<ShardOffline> check(MonoTime now, const std::vector<ManagerView>& managers);

  [[nodiscard]] const Beat* find(Incarnation manager) const;
  // Returns the shard's durable end from the last beat of a current incarnation, if there was one.
  [[nodiscard]] std::optional<Offset> durable_end(ShardId shard) const;
  // Returns true while clocks may look behind, because their beats waited for this center.
  [[nodiscard]] bool has_slept(MonoTime now) const {
    return now - last_check_ > kSleep || now < awake_at_;
  }
  // Returns the median of `own` and the wall clocks of the managers with a recent beat. With an
  // even count it is the lower one, because a calendar that is behind only delays tasks. Daemons
  // with the same boot id whose clocks agree count as one clock.
  [[nodiscard]] WallTime median_wall(WallTime own, MonoTime now) const {
    return middle_walls(own, now).low;
  }
  // The two middle ones of those clocks. With an odd number they are the same.
  struct Middle {
    WallTime low;
    WallTime high;
    std::size_t managers = 0;  // that have a part in it
    std::size_t clocks = 0;
    std::size_t agreeing = 0;  // the clocks that agree with `low`
  };
  [[nodiscard]] Middle middle_walls(WallTime own, MonoTime now) const;
  // The same, widened to the middle of the managers alone: a manager that tells no boot id may
  // share the clock `own`.
  [[nodiscard]] Middle wide_middle_walls(WallTime own, MonoTime now) const;

  // How far each wall clock is ahead of the median.
  struct ClockOffsets {
    Millis own{0};
    std::map<Incarnation, Millis> managers;
  };
  [[nodiscard]] ClockOffsets clock_offsets(WallTime own, MonoTime now) const;

 private:
  static constexpr Millis kSleep = std::chrono::seconds(1);

  void forget_gone(const std::vector<ManagerView>& managers);
  // Returns the wall clocks of the managers with a beat within `dead_after`, extrapolated to `now`.
  [[nodiscard]] std::map<Incarnation, std::int64_t> walls(WallTime own, MonoTime now) const;

  const Duration dead_after_;
  const Uuid boot_;
  MonoTime last_check_{};
  MonoTime grace_until_{};
  MonoTime awake_at_{};
  std::map<Incarnation, Beat> beats_;
  std::map<ShardId, MonoTime> proposed_at_;
};

}  // namespace baton::center
