// TurnTimer: schedules one function on the loop. Several requests are merged into one call.
//
// The function never runs after the destructor. It may destroy the timer.
#pragma once

#include <memory>
#include <utility>

#include "common/base/loop.h"

namespace baton::client {

class TurnTimer {
 public:
  TurnTimer(Loop& loop, Closure turn)
      : loop_(loop), turn_(std::make_shared<const Closure>(std::move(turn))) {}
  ~TurnTimer() { loop_.cancel(timer_); }
  TurnTimer(const TurnTimer&) = delete;
  TurnTimer& operator=(const TurnTimer&) = delete;

  void soon() {
    if (std::exchange(posted_, true)) return;
    loop_.post([this, weak = std::weak_ptr(turn_)] {
      const auto turn = weak.lock();
      if (!turn) return;
      posted_ = false;
      (*turn)();
    });
  }

  // Keeps only the earliest time, so the function must request later times again when it runs.
  void by(MonoTime at) {
    if (at >= at_) return;
    loop_.cancel(timer_);
    at_ = at;
    timer_ = loop_.call_at(at, [this] {
      timer_ = 0;
      at_ = MonoTime::max();
      soon();
    });
  }

 private:
  Loop& loop_;
  const std::shared_ptr<const Closure> turn_;
  bool posted_ = false;
  Loop::TimerId timer_ = 0;
  MonoTime at_ = MonoTime::max();
};

}  // namespace baton::client
