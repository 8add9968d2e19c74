// MemoryGauge: decides from measurements how much of its --memory-max a center needs, and what has
// to be refused.
//
// A process may not shrink with its backlog: the ledger's tables and the allocator keep some freed
// memory for the next tasks. The gauge therefore remembers how many tasks and keys there were at
// the peak, and discounts memory as they go. The discount is an estimate, so it is at most a third
// of the maximum. A process that goes on growing is stopped in any case.
//
// A backlog grows when its tasks fail, and no refusal can stop that. So the gauge also takes the
// share of the whole machine that the center would need then, and reports the greater share.
// Once the tasks have failed, they can be far above the maximum. Their handlers must still be able to
// send tasks, or the backlog would never finish. So until the machine itself is full, what they take
// refuses only new tasks.
#pragma once

#include <cstdint>

#include "proto/broker.pb.h"

#include "common/base/time.h"

namespace baton::center {

class MemoryGauge {
 public:
  // Below this share of the maximum, in percent, it does not matter what is freed or discounted.
  static constexpr std::uint64_t kRelaxedBelow = 60;
  // A center that catches up holds its old ledger, the leader's snapshot and the new ledger at once.
  // Writing a snapshot or restarting takes less.
  static constexpr std::uint64_t kPeakPerMax = 3;

  struct Sample {
    std::uint64_t bytes = 0;  // The process's memory, and what is set aside for results.
    std::uint64_t items = 0;  // The tasks and keys in the ledger.
    std::uint64_t max = 0;
    std::uint64_t failure_bytes = 0;  // What comes on top if the whole backlog fails.
    std::uint64_t limit = 0;          // What the kernel allows, or 0 if that is unknown.
    std::uint64_t failed_bytes = 0;   // The part of `bytes` that tasks have gained by failing.
  };

  void add(const Sample& sample, MonoTime now);

  [[nodiscard]] std::uint64_t used() const { return used_; }
  [[nodiscard]] v1::MemoryState state() const { return state_; }

 private:
  [[nodiscard]] std::uint64_t discount(const Sample& sample) const;

  Sample peak_;
  std::uint64_t used_ = 0;
  v1::MemoryState state_ = v1::MEMORY_OK;
  MonoTime reached_at_{};  // When `used_` was last high enough for `state_`.
};

}  // namespace baton::center
