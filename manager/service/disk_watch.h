// DiskWatch: whether new tasks may be stored, as far as the disk goes.
//
//   room above the floor     yes, as much as is there
//   below it, held by tasks  retry_later: consumers make room
//   below it for good        denied, at once: no waiting helps. But retry_later while another manager
//                            may have room: clients go there
// Everything that frees room goes on below the floor.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "common/base/status.h"
#include "common/storage/disk_room.h"
#include "manager/service/service_context.h"
#include "manager/service/shard_logs.h"

namespace baton::manager {

class DiskWatch {
 public:
  // No floor: the one that fits the disk.
  DiskWatch(ServiceContext& context, ShardLogs& logs, std::string folder,
            std::optional<std::uint64_t> floor)
      : context_(context), logs_(logs), folder_(std::move(folder)), floor_said_(floor) {}

  // Looks at the disk, and tells the log when it has become too full or has room again.
  void look();
  // Whether another manager may take what is refused here; true until told otherwise.
  void set_room_elsewhere(bool room) { room_elsewhere_ = room; }
  [[nodiscard]] bool is_low() const { return state_ != State::kRoom; }
  // Below the floor for good.
  [[nodiscard]] bool is_full() const { return state_ == State::kFull; }

  // Ok: so many bytes may be stored, and are counted until the next look.
  Status admit(std::uint64_t bytes);

 private:
  enum class State : std::uint8_t { kRoom, kLow, kFull };

  void change(State state);

  ServiceContext& context_;
  ShardLogs& logs_;
  const std::string folder_;
  const std::optional<std::uint64_t> floor_said_;

  State state_ = State::kRoom;
  DiskFacts disk_;
  std::uint64_t floor_ = 0;
  std::uint64_t admitted_ = 0;  // bytes, since the last look
  bool room_elsewhere_ = true;
  std::optional<MonoTime> counted_at_;  // disk_.stored
};

}  // namespace baton::manager
