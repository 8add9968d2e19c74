// FillBudget: how many bytes a leader may send to a learner that catches up.
//
// The budget grows by the rate, and by all that the leader appends. So the rate bounds how fast the
// learner's lag shrinks, and a log that is written faster than the rate is still caught up with.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>

#include "common/base/time.h"

namespace baton {

class FillBudget {
 public:
  FillBudget() = default;
  // `rate` is in bytes a second, and 0 is no bound.
  FillBudget(std::uint64_t rate, MonoTime now)
      : rate_(static_cast<double>(rate)), bytes_(burst()), counted_to_(now) {}

  // A message of any size may follow. What it overdraws delays the next one.
  [[nodiscard]] bool allows_sending() const { return rate_ == 0 || bytes_ > 0; }
  void sent(std::size_t bytes) { bytes_ -= static_cast<double>(bytes); }
  void appended(std::size_t bytes) { bytes_ += static_cast<double>(bytes); }

  // Time in which nothing is sent saves up no more than one burst.
  void advance(MonoTime now) {
    const double earned = rate_ * std::chrono::duration<double>(now - counted_to_).count();
    bytes_ = std::max(bytes_, std::min(bytes_ + earned, burst()));
    counted_to_ = now;
  }
  // What is appended while the learner is away becomes part of its lag.
  void forget_appends() { bytes_ = std::min(bytes_, burst()); }

 private:
  // Half a second's worth, which outlasts the pause before a refused learner asks again.
  [[nodiscard]] double burst() const { return rate_ / 2; }

  double rate_ = 0;
  double bytes_ = 0;
  MonoTime counted_to_{};
};

}  // namespace baton
