// EventPace: how many events a reader with a rate may ask for, and when.
//
// No second has more than the rate. A burst that fits is told whole and at once. While the center
// has to leave events out, the reader asks five times a second for a fifth, so that they flow evenly.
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
    Duration holds_for = Duration::max();  // then it may be larger: a question waits no longer
  };

  explicit EventPace(std::uint32_t rate_max) : rate_max_(rate_max) {}

  // For a question that is asked now.
  Share share(MonoTime now) {
    forget_old(now);
    const std::uint32_t left = rate_max_ - std::min(rate_max_, recent_);
    if (flooded_) return {std::min(left, (rate_max_ - 1) / kSteps + 1), Duration(0)};
    return {left, told_.empty() ? Duration::max() : told_.front().until - now};
  }

  // An answer came. Returns how long a reader that has caught up waits with its next question.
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
    MonoTime until;  // they count
    std::uint32_t events = 0;
  };

  void forget_old(MonoTime now) {
    for (; !told_.empty() && told_.front().until <= now; told_.pop_front())
      recent_ -= told_.front().events;
  }

  std::uint32_t rate_max_;  // at least 1
  std::deque<Told> told_;
  std::uint32_t recent_ = 0;  // their sum
  bool flooded_ = false;
};

}  // namespace baton::client
