// Timeline: the last hour and the last day of one queue or of the cluster, in steps.
//
// It needs no timer. Steps in which nothing happened are filled in when something happens again, or when
// they are read. Times count from any fixed moment and never go back.
#pragma once

#include <algorithm>
#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <iterator>

#include "common/base/list_values.h"

namespace baton::center {

class Timeline {
 public:
  struct Scale {
    Millis step;
    std::int64_t steps;
  };
  static constexpr Scale scale_of(client::PastSpan span) {
    return span == client::PastSpan::kHour ? Scale{std::chrono::seconds(10), 360}
                                           : Scale{std::chrono::minutes(5), 288};
  }

  // Adds the counts of `news` to the current steps. Its levels of tasks replace theirs.
  void add(const client::PastStep& news, Millis now) {
    for (Ring& ring : rings_) {
      ring.advance(now);
      client::PastStep& step = ring.steps.back();
      step = {step.created + news.created,
              step.done + news.done,
              step.failed + news.failed,
              news.waiting,
              news.running,
              news.blocked};
    }
  }

  // Returns the steps since the first add(), up to the one that contains `now`.
  [[nodiscard]] std::deque<client::PastStep> read(client::PastSpan span, Millis now) const {
    Ring ring = rings_[static_cast<std::size_t>(span)];
    ring.advance(now);
    return ring.steps;
  }

 private:
  struct Ring {
    Scale scale;
    std::deque<client::PastStep> steps{};
    std::int64_t last = 0;  // the number of steps.back()

    void advance(Millis now) {
      const std::int64_t current = now / scale.step;
      if (steps.empty()) {
        steps.emplace_back();
        last = current;
      }
      for (last = std::max(last, current - scale.steps); last < current; ++last) {
        steps.push_back({.waiting = steps.back().waiting,
                         .running = steps.back().running,
                         .blocked = steps.back().blocked});
        if (std::ssize(steps) > scale.steps) steps.pop_front();
      }
    }
  };

  std::array<Ring, 2> rings_{Ring{scale_of(client::PastSpan::kHour)},
                             Ring{scale_of(client::PastSpan::kDay)}};
};

}  // namespace baton::center
