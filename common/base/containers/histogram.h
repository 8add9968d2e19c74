// Histogram: a value type that counts durations in fixed buckets from 100 µs to one day.
#pragma once

#include <algorithm>
#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>

#include "common/base/time.h"

namespace baton {

class Histogram {
 public:
  // The inclusive upper bound of each bucket, in seconds.
  static constexpr auto kBounds = std::to_array<double>(
      {0.0001, 0.00025, 0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1,   0.25, 0.5,
       1,      2.5,     5,      10,    30,     60,    300,  900,   3600, 21600, 86400});
  using Buckets = std::array<std::uint64_t, kBounds.size() + 1>;  // the last one has no bound

  // A negative duration, which can result from comparing two clocks, counts as zero.
  void add(Duration took, std::uint64_t times = 1) {
    const double seconds = std::max(0.0, std::chrono::duration<double>(took).count());
    std::size_t bucket = 0;
    while (bucket < kBounds.size() && kBounds[bucket] < seconds) ++bucket;
    buckets_[bucket] += times;
    count_ += times;
    seconds_ += seconds * static_cast<double>(times);
  }

  [[nodiscard]] const Buckets& buckets() const { return buckets_; }
  [[nodiscard]] std::uint64_t count() const { return count_; }
  [[nodiscard]] double seconds() const { return seconds_; }  // sum of all durations

 private:
  Buckets buckets_{};
  std::uint64_t count_ = 0;
  double seconds_ = 0;
};

}  // namespace baton
