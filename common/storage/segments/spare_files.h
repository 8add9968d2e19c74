// SpareFiles: the files of log segments that are free to be used again.
//
// A spare keeps its old name and bytes until it is taken. Their number is bounded, and none is kept
// on a disk that is short of room. Thread-safe, and no lock is held during I/O.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "common/base/loop.h"
#include "common/base/status.h"
#include "common/storage/files/durable_env.h"

namespace baton {

class SpareFiles {
 public:
  // Three seconds of appends at 60 MB/s, since stretches are freed in bursts.
  static constexpr std::size_t kMost = 48;

  struct Spare {
    std::string path;
    std::uint64_t bytes = 0;
  };
  struct Room {
    std::uint64_t free = 0;
    bool is_short = false;  // free space is below the floor, or near it
  };

  // `on_disk` is any existing directory of the same file system.
  SpareFiles(DurableEnv& env, std::string on_disk) : env_(env), on_disk_(std::move(on_disk)) {}

  // Blocks. REQUIRES: no durable record needs the file.
  void add(std::string path);
  std::optional<Spare> take();
  // Removes all but `kept`, or all if room is short. Blocks.
  Status shrink(std::size_t kept);
  [[nodiscard]] std::size_t count() const;

  void set_floor(std::uint64_t bytes);
  [[nodiscard]] Room room() const;

  // The writer of `log` hears of each new spare, on any thread and under the lock, until it passes
  // null.
  void watch(std::uint32_t log, Closure on_added);

 private:
  DurableEnv& env_;
  const std::string on_disk_;
  mutable std::mutex mutex_;
  std::vector<Spare> spares_;
  std::optional<std::uint64_t> floor_;
  std::map<std::uint32_t, Closure> watchers_;
};

}  // namespace baton
