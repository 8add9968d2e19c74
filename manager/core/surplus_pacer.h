// SurplusPacer: keeps producers from crowding out the consumers of a busy manager.
//
// The surplus is what the manager stores beyond what it hands out. Storing it is what a queue is for,
// so it is free while consumers are few, slow or absent. But fast consumers that mostly wait for the
// cluster lose whatever time the surplus takes. Then it has an allowance, and confirmations are
// delayed until the excess is paid off, which slows producers that have a window.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>

#include "common/base/time.h"
#include "manager/core/relay_values.h"

namespace baton::manager {

// Tasks weighed by what they cost: each counts once, or once per KiB if it is larger.
constexpr std::uint64_t task_weight(std::uint64_t tasks, std::uint64_t bytes) {
  return std::max(tasks, bytes >> 10);
}

struct ConsumerLoad {
  std::uint64_t handed_out = 0;  // The weight of all tasks so far, to consumers and to peers.
  ClaimCounts claims{};
  bool has_center = true;
};

class SurplusPacer {
 public:
  struct Options {
    std::uint64_t allowance = 10'000;  // A weight per second, above 0.
    // An unused allowance is saved for this long, as a reserve for bursts.
    Duration saved_max = std::chrono::seconds(100);
  };
  // Tasks that would wait longer are refused. Their producers have too many in flight to be paced.
  static constexpr Duration kDelayMax = std::chrono::milliseconds(100);

  explicit SurplusPacer(const Options& options);

  // Call it for each request. Returns how long after its arrival it may be confirmed.
  Duration delay(MonoTime now, const ConsumerLoad& load);
  void stored(std::uint64_t weight) { balance_ -= static_cast<double>(weight); }

 private:
  // What the requests since `began` have seen of the consumers.
  struct Period {
    MonoTime began{};
    std::uint64_t handed_out = 0;
    std::uint64_t at_work = 0;
    std::uint64_t ending = 0;
  };

  void end_period(MonoTime now);

  const double allowance_;
  const double reserve_max_;
  double balance_;  // The surplus that may still be stored. Below 0 it is a debt.
  MonoTime last_{};
  std::uint64_t handed_out_ = 0;
  Period period_;
  double crowded_rate_ =
      0;  // Handed out per second in the last period, or 0 if nobody was crowded.
};

}  // namespace baton::manager
