// DiskUse: what takes the room on a manager's disk, and the words in which a refusal says so.
#pragma once

#include <cstdint>
#include <string>

namespace baton::manager {

// How near the disk is to refusing tasks. The nearer it is, the more garbage collection may cost.
enum class DiskPressure : std::uint8_t { kNone, kShort, kLow };

// All sizes are in bytes, and are estimates.
struct DiskUse {
  // What keeps the garbage from being collected now.
  enum class Hold : std::uint8_t { kNone, kBackup, kCenterAway, kNoRoom };

  std::uint64_t unfinished = 0;  // payloads of tasks that wait, run or are dead
  std::uint64_t results = 0;     // with checkpoints, logs and the kept payloads of finished tasks
  std::uint64_t topics = 0;
  std::uint64_t garbage = 0;     // that is worth collecting
  std::uint64_t scattered = 0;   // garbage among so many kept records that it stays
  std::uint64_t unexamined = 0;  // The ledger has not said yet what is kept of these records.
  std::uint64_t other_files = 0;
  Hold hold = Hold::kNone;

  // Returns the sum of all but `other_files`.
  [[nodiscard]] std::uint64_t own() const;
  // Returns "the room is taken by topics (310 MiB) and ...", with the largest part first. It leaves out
  // parts under 1 MiB, and is empty if no other is left.
  [[nodiscard]] std::string describe() const;
  // Returns what would free the manager's largest part, or nothing if that is under 1 MiB or beyond help.
  [[nodiscard]] std::string advice() const;
};

}  // namespace baton::manager
