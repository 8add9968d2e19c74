// Prefetch: how many tasks a consumer claims ahead of its handler. Does no I/O.
//
// It is the number of tasks that the handler finished in the last 100 ms. So it doubles with every
// round trip while the handler keeps up, and falls to 0 when tasks take long.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <deque>

#include "common/base/time.h"

namespace baton::client {

class Prefetch {
 public:
  // If a task has waited this long, the handler has slowed down, and the waiting tasks are given
  // back.
  static constexpr Duration kWaitMax = std::chrono::seconds(1);

  explicit Prefetch(std::size_t tasks_max) : tasks_max_(tasks_max) {}

  // Sets the time for the other calls, so that a batch of tasks reads the clock once.
  void advance(MonoTime now) {
    now_ = now;
    while (!steps_.empty() && steps_.front().at < now - kSpan) {
      finished_ -= steps_.front().finished;
      steps_.pop_front();
    }
  }

  void count_finished() {
    if (tasks_max_ == 0) return;
    if (steps_.empty() || now_ - steps_.back().at >= kStep) steps_.push_back({now_, 0});
    ++steps_.back().finished;
    ++finished_;
  }

  [[nodiscard]] std::size_t tasks() const { return std::min(finished_, tasks_max_); }

 private:
  static constexpr Duration kSpan = std::chrono::milliseconds(100);
  static constexpr Duration kStep = std::chrono::milliseconds(1);
  struct Step {
    MonoTime at;
    std::size_t finished;
  };

  const std::size_t tasks_max_;
  MonoTime now_{};
  std::deque<Step> steps_;    // oldest first
  std::size_t finished_ = 0;  // the sum over steps_
};

}  // namespace baton::client
