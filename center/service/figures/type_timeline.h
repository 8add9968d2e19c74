// TypeTimeline: the last hour and the last day of one type, in steps with counts and durations.
//
// Only the steps in which something happened take memory: at most 120 KB together, and about 25 KB if the
// durations spread over two orders of magnitude. Times count from any fixed moment and never go back.
#pragma once

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "center/service/figures/type_metrics.h"
#include "common/base/application_values.h"
#include "common/base/list_values.h"

namespace baton::center {

// Counts durations: exactly below 20 ms, and above that in four buckets for each doubling, up to a month.
class Durations {
 public:
  void add(Millis took);
  void add(const Durations& other);
  // Returns the duration that `percent` of all do not exceed, within 10 %, or nothing if there are none.
  [[nodiscard]] std::optional<Millis> percentile(std::uint64_t percent) const;

 private:
  std::uint32_t& bucket(std::size_t number);

  std::size_t first_ = 0;  // the number of counts_.front()
  std::vector<std::uint32_t> counts_;
};

class TypeTimeline {
 public:
  struct Scale {
    Millis step;
    std::int64_t steps;
  };
  static constexpr Scale scale_of(client::PastSpan span) {
    return span == client::PastSpan::kHour ? Scale{std::chrono::minutes(1), 60}
                                           : Scale{std::chrono::minutes(30), 48};
  }

  void add(const TypeTotals& counts, std::optional<Millis> waited, std::optional<Millis> ran,
           Millis now);
  // Returns the sum of the steps from `first` to `last`. The step of a time is the time divided by
  // the scale's step.
  [[nodiscard]] client::TypeFigures sum(client::PastSpan span, std::int64_t first,
                                        std::int64_t last) const;

 private:
  struct Step {
    std::int64_t number = 0;
    TypeTotals counts{};
    Durations waited{};
    Durations ran{};
  };

  std::array<std::vector<Step>, 2> steps_;  // by span, oldest first
};

}  // namespace baton::center
