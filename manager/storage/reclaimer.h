// Reclaimer frees the disk space of the batches and survivors that were deleted from LevelDB.
//
// Deleting a key only writes a tombstone. The space is freed by compaction, which LevelDB postpones
// while few writes overlap the range. Reclaimer therefore compacts collected ranges itself, once
// kBytes have accumulated or nothing has been added for kQuiet.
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

  Reclaimer(Loop& loop, Worker& background, Compact compact)
      : loop_(loop), background_(background), compact_(std::move(compact)) {}
  ~Reclaimer() { loop_.cancel(timer_); }
  Reclaimer(const Reclaimer&) = delete;
  Reclaimer& operator=(const Reclaimer&) = delete;

  // Queues the deleted key range [from, to), which still occupies about `bytes` on disk.
  void add(std::string from, std::string to, std::uint64_t bytes);
  // Returns true if no range is queued or being compacted.
  [[nodiscard]] bool idle() const { return ranges_.empty() && !busy_; }

  static constexpr std::uint64_t kBytes = std::uint64_t{32} << 20;
  static constexpr Duration kQuiet = std::chrono::seconds(10);

 private:
  struct Range {
    std::string from;
    std::string to;
    std::uint64_t bytes = 0;
  };

  void start();
  void wait();

  Loop& loop_;
  Worker& background_;
  const Compact compact_;
  std::deque<Range> ranges_;
  std::uint64_t bytes_ = 0;  // total of ranges_
  bool busy_ = false;
  Loop::TimerId timer_ = 0;
  JobGate gate_;  // must be last, so that destruction first waits for a running compaction
};

}  // namespace baton::manager
