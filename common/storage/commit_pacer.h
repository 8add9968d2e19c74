// CommitPacer decides when the next group commit starts and on which thread.
//
// If few records are waiting, it starts immediately. It runs inline on the loop as long as syncs
// take under 1 ms, because a thread handoff would cost more. If many are waiting, it runs on the
// Worker once 256 records have accumulated or 0.7 ms have passed since the last start, so that each
// sync carries more.
#pragma once

#include <cstdint>

#include "common/base/time.h"

namespace baton {

// The simulator forces the non-adaptive modes to exercise every order of events.
enum class SyncMode : std::uint8_t { kAdaptive, kInline, kWorker, kAlternating };

class CommitPacer {
 public:
  explicit CommitPacer(SyncMode mode) : mode_(mode) {}

  // Returns true if many records are waiting.
  [[nodiscard]] static bool is_deep(std::uint32_t waiting) { return waiting > kShallowRecords; }
  // Returns when the commit may start. If that is after `now`, ask again then or when more records
  // arrive. REQUIRES: no commit is in flight, waiting > 0.
  [[nodiscard]] MonoTime start_at(MonoTime now, std::uint32_t waiting) const;
  // Chooses the thread for a commit that starts now. With kAlternating, each call flips the choice.
  [[nodiscard]] bool runs_on_worker(std::uint32_t waiting);

  void started(MonoTime now) { last_start_ = now; }
  void finished(Duration took) { last_took_ = took; }

 private:
  static constexpr std::uint32_t kShallowRecords = 64;
  static constexpr std::uint32_t kFullRecords = 256;
  static constexpr Duration kGather = std::chrono::microseconds(700);
  static constexpr Duration kFastSync = std::chrono::milliseconds(1);

  const SyncMode mode_;
  MonoTime last_start_{};
  Duration last_took_{0};
  bool worker_turn_ = false;
};

}  // namespace baton
