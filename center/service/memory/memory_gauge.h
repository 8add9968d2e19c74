// MemoryGauge: decides from measurements how much of its --memory-max a center needs, and what has
// to be refused.
//
// A process may not shrink with its backlog: the ledger's tables and the allocator keep some freed
// memory for the next tasks. The gauge therefore remembers how many tasks and keys there were at
// the peak, and discounts memory as they go. The discount is an estimate, so it is at most a third
// of the maximum. A process that goes on growing is stopped in any case.
#pragma once

#include <cstdint>

#include "proto/broker.pb.h"

#include "common/base/time.h"

namespace baton::center {

class MemoryGauge {
 public:
  // Below this share of the maximum, in percent, it does not matter what is freed or discounted.
  static constexpr std::uint64_t kRelaxedBelow = 60;

  struct Sample {
    std::uint64_t bytes = 0;  // The process's memory, and what is set aside for results.
    std::uint64_t items = 0;  // The tasks and keys in the ledger.
    std::uint64_t max = 0;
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
