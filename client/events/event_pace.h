// EventPace: decides how many events a rate-limited reader requests, and when.
//
// No one-second window exceeds the rate. A burst within the rate is delivered immediately. While
// the center skips events, the reader requests a fifth of the rate five times per second, to keep
// the flow even.
#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>

#include "common/base/time.h"

namespace baton::client {

class EventPace {
 public:
  struct Share {
    std::uint32_t events = 0;
    // The share may grow after this time, so a request should not wait longer.
    Duration holds_for = Duration::max();
  };

  explicit EventPace(std::uint32_t rate_max) : rate_max_(rate_max) {}

  // Returns the share for a request that is sent now.
  Share share(MonoTime now) {
    forget_old(now);
    const std::uint32_t left = rate_max_ - std::min(rate_max_, recent_);
    if (flooded_) return {std::min(left, (rate_max_ - 1) / kSteps + 1), Duration(0)};
    return {left, told_.empty() ? Duration::max() : told_.front().until - now};
  }

  // Records an answer. Returns how long a reader that has caught up waits before its next request.
  Duration told(MonoTime now, std::uint32_t events, bool skipped) {
    forget_old(now);
    if (events > 0) told_.push_back({now + kWindow, events});
    recent_ += events;
    flooded_ = skipped;
    if (recent_ >= rate_max_) return told_.front().until - now;
    return flooded_ ? kWindow / kSteps : Duration(0);
  }

 private:
  static constexpr Duration kWindow = std::chrono::seconds(1);
  static constexpr std::uint32_t kSteps = 5;
  struct Told {
    MonoTime until;  // the events count against the rate until this time
    std::uint32_t events = 0;
  };

  void forget_old(MonoTime now) {
    for (; !told_.empty() && told_.front().until <= now; told_.pop_front())
      recent_ -= told_.front().events;
  }

  std::uint32_t rate_max_;  // at least 1
  std::deque<Told> told_;
  std::uint32_t recent_ = 0;  // the number of events in told_
  bool flooded_ = false;
};

}  // namespace baton::client
