// Reclaimer frees the disk space of the batches and survivors that were deleted from LevelDB.
//
// Deleting a key only writes a tombstone. The space is freed by compaction, which LevelDB postpones
// while few writes overlap the range. Reclaimer therefore compacts collected ranges itself, once
// kBytes have accumulated, nothing has been added for kQuiet, or the first has waited for kWaitMax.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <string>

#include "common/base/job_gate.h"
#include "common/base/loop.h"

namespace baton::manager {

class Reclaimer {
 public:
  // Runs on `background` and blocks, so `background` must not be the commit thread.
  using Compact = std::function<void(const std::string& from, const std::string& to)>;

  // Returns whether the disk has room to compact [from, to), in which so many bytes wait to be freed.
  using HasRoom =
      std::function<bool(const std::string& from, const std::string& to, std::uint64_t deleted)>;

  Reclaimer(Loop& loop, Worker& background, Compact compact, HasRoom has_room)
      : loop_(loop),
        background_(background),
        compact_(std::move(compact)),
        has_room_(std::move(has_room)) {}
  ~Reclaimer() { loop_.cancel(timer_); }
  Reclaimer(const Reclaimer&) = delete;
  Reclaimer& operator=(const Reclaimer&) = delete;

  // Queues the deleted key range [from, to), which still occupies about `bytes` on disk.
  void add(std::string from, std::string to, std::uint64_t bytes);
  // Compacts the queued ranges now, one at a time.
  void start();
  // Returns the size of the ranges that are queued or being compacted.
  [[nodiscard]] std::uint64_t bytes() const { return bytes_; }
  // Returns true if they wait because a compaction would fill the disk.
  [[nodiscard]] bool lacks_room() const { return lacks_room_; }
  // Returns true if no range is queued or being compacted.
  [[nodiscard]] bool idle() const { return ranges_.empty() && !busy_; }

  static constexpr std::uint64_t kBytes = std::uint64_t{32} << 20;
  static constexpr Duration kQuiet = std::chrono::seconds(10);
  static constexpr Duration kWaitMax = std::chrono::seconds(20);

 private:
  struct Range {
    std::string from;
    std::string to;
    std::uint64_t bytes = 0;
  };

  void wait(Duration length);
  // Returns true if the first range can be compacted now. It may join or reorder the ranges.
  bool choose_next();

  Loop& loop_;
  Worker& background_;
  const Compact compact_;
  const HasRoom has_room_;
  std::deque<Range> ranges_;
  std::uint64_t bytes_ = 0;
  MonoTime waits_since_{};
  bool busy_ = false;
  bool lacks_room_ = false;
  Loop::TimerId timer_ = 0;
  JobGate gate_;  // must be last, so that destruction first waits for a running compaction
};

}  // namespace baton::manager
