// DiskWatch: decides whether the disk has room for new tasks and results.
//
// Tasks are admitted while free space is above the floor. Below it they get retry_later if
// consuming the stored tasks would free enough space, or if another manager may have room.
// Otherwise waiting cannot help and they are denied. Results may use most of the floor, because
// finishing tasks frees space. Operations that store nothing are never refused.
//
// Well before the floor it reports pressure, so that garbage goes first. A refusal says what takes the room.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "common/base/status.h"
#include "common/storage/files/disk_room.h"
#include "manager/core/disk_use.h"
#include "manager/service/service_context.h"
#include "manager/service/shard_logs.h"

namespace baton::manager {

class DiskWatch {
 public:
  // If `floor` is unset, it is derived from the size of the disk.
  DiskWatch(ServiceContext& context, ShardLogs& logs, std::string folder,
            std::optional<std::uint64_t> floor)
      : context_(context), logs_(logs), folder_(std::move(folder)), configured_floor_(floor) {}

  // The first returns what this manager's records take. The second returns the same in words for another
  // manager, or "" if that has not told it.
  using OwnUse = std::function<DiskUse()>;
  using PeerUse = std::function<std::string(const std::string& name)>;
  void set_sources(OwnUse own, PeerUse peer) {
    own_use_ = std::move(own);
    peer_use_ = std::move(peer);
  }

  // Measures the disk and logs any change of state.
  void look();
  // Sets whether another manager may have room. The default is true.
  void set_room_elsewhere(bool room) { room_elsewhere_ = room; }
  // Sets the managers whose disks keep this one's shard from taking tasks, or "".
  void set_copies_without_room(std::string names) { copies_without_room_ = std::move(names); }
  // The last half of the floor is for this manager's own results, and for collecting.
  [[nodiscard]] bool has_room_for_copies() const { return disk_.free >= floor_ / 2; }
  [[nodiscard]] std::uint64_t room() const { return disk_.free > floor_ ? disk_.free - floor_ : 0; }
  [[nodiscard]] bool is_low() const { return state_ != State::kRoom; }
  // Returns true if free space is below the floor and consuming tasks would not change that.
  [[nodiscard]] bool is_full() const { return state_ == State::kFull; }
  [[nodiscard]] DiskPressure pressure() const { return pressure_; }
  // Returns what takes the room. It may be a second old.
  const DiskUse& use();

  // Returns ok if `bytes` may be stored, and counts them as used until the next look().
  Status admit(std::uint64_t bytes);
  // The same for the events of a topic, which has copies of its own and can go nowhere else.
  Status admit_events(std::uint64_t bytes, const std::string& copies_without_room);
  // The same for a result, a checkpoint or a chunk of a log. A refusal is retry_later.
  Status admit_result(std::uint64_t bytes);

 private:
  enum class State : std::uint8_t { kRoom, kLow, kFull };

  void change(State state);
  void measure_pressure();
  // Returns the end of a refusal: what takes the room, and what to do, with `last_advice` as the last choice.
  std::string explain(const std::string& last_advice);
  [[nodiscard]] std::string explain_copies(const std::string& names) const;
  bool take(std::uint64_t bytes);

  ServiceContext& context_;
  ShardLogs& logs_;
  const std::string folder_;
  const std::optional<std::uint64_t> configured_floor_;

  State state_ = State::kRoom;
  DiskFacts disk_;
  std::uint64_t floor_ = 0;
  std::uint64_t admitted_ = 0;  // Bytes admitted since the last look().
  bool room_elsewhere_ = true;
  std::string copies_without_room_;
  std::optional<MonoTime> counted_at_;  // When disk_.stored was measured.
  DiskPressure pressure_ = DiskPressure::kNone;
  MonoTime pressure_until_{};
  OwnUse own_use_ = [] { return DiskUse(); };
  PeerUse peer_use_ = [](const std::string&) { return std::string(); };
  DiskUse use_;
  std::optional<MonoTime> use_at_;
};

}  // namespace baton::manager
