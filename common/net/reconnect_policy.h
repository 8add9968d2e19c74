// ReconnectPolicy computes the delay before the next connection attempt.
//
// The first retry comes within 100 ms, for quick failover, and the next four double from there.
// After five consecutive failures the delay is random, in a range that grows to `delay_max`, so
// that clients do not all hit a recovering daemon at once.
#pragma once

#include "common/base/random.h"
#include "common/base/time.h"

namespace baton {

class ReconnectPolicy {
 public:
  explicit ReconnectPolicy(Random random, Duration delay_max = std::chrono::seconds(10))
      : random_(random), delay_max_(delay_max) {}

  // Records a failed attempt or a lost connection, and returns how long to wait.
  Duration next_delay();
  // Call when a connection has proven stable.
  void reset() { failures_ = 0; }

 private:
  Random random_;
  Duration delay_max_;
  int failures_ = 0;
};

}  // namespace baton
