// SnapshotSchedule: decides when the next snapshot is due, so that a restart replays little.
//
// The size of the log does not bound the replay, because a few bytes can grant or ack thousands of
// tasks. So the work of the replay is counted too, in steps: one is a grant or an ack.
#pragma once

#include <algorithm>
#include <cstdint>
#include <vector>

#include "center/core/effects.h"

namespace baton::center {

class SnapshotSchedule {
 public:
  static constexpr std::uint64_t kStepsMin = 1U << 19;  // About a tenth of a second.

  explicit SnapshotSchedule(std::uint64_t log_bytes_max) : log_bytes_max_(log_bytes_max) {}

  void applied(const std::vector<Transition>& transitions) {
    steps_ += kStepsPerEntry;
    for (const Transition& step : transitions)
      steps_ += step.from == TaskState::kNone ? 1 + step.count / kCreatedPerStep : step.count;
  }
  // A snapshot has begun; more of the newest snapshot was written.
  void began() { steps_ = snapshot_bytes_ = 0; }
  void wrote(std::uint64_t bytes) { snapshot_bytes_ += bytes; }

  [[nodiscard]] bool is_due(std::uint64_t log_bytes) const {
    const bool is_large = snapshot_bytes_ > kLargeSnapshotBytes;
    return log_bytes >= std::max(log_bytes_max_, is_large ? snapshot_bytes_ / 4 : 0) ||
           steps_ >= std::max({kStepsMin, log_bytes_max_ / kLogBytesPerStep,
                               snapshot_bytes_ / kSnapshotBytesPerStep});
  }

 private:
  static constexpr std::uint64_t kStepsPerEntry = 16;
  static constexpr std::uint64_t kCreatedPerStep = 16;
  // Who allows more log than the default also allows more work.
  static constexpr std::uint64_t kLogBytesPerStep = 128;
  // A large ledger is written less often, so that snapshots stay a small part of all work.
  static constexpr std::uint64_t kSnapshotBytesPerStep = 8;
  // Beyond this, the log may grow to a quarter of the snapshot, which takes longer to load anyway.
  static constexpr std::uint64_t kLargeSnapshotBytes = std::uint64_t{256} << 20;

  std::uint64_t log_bytes_max_;
  std::uint64_t steps_ = 0;
  std::uint64_t snapshot_bytes_ = 0;
};

}  // namespace baton::center
