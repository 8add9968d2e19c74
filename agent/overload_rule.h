// OverloadRule: decides whether an agent calls itself overloaded.
//
// To avoid flapping, the load must stay at or over a threshold for 6 s. The agent recovers once
// the load has stayed below nine tenths of every threshold for 10 s.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>

#include "agent/machine.h"

namespace baton::agent {

class OverloadRule {
 public:
  // A threshold of 0 is off.
  explicit OverloadRule(MachineLoad thresholds) : thresholds_(thresholds) {}

  // Takes a measurement. Returns true if it changed overloaded().
  bool observe(MachineLoad load, MonoTime now) {
    const bool high = is_high(load.cpu_percent, thresholds_.cpu_percent) ||
                      is_high(load.memory_percent, thresholds_.memory_percent);
    if (high == overloaded_) {
      change_at_.reset();
      return false;
    }
    if (!change_at_) change_at_ = now + (high ? kOverloadAfter : kRecoverAfter);
    if (now < *change_at_) return false;
    change_at_.reset();
    overloaded_ = high;
    return true;
  }
  [[nodiscard]] bool overloaded() const { return overloaded_; }

 private:
  static constexpr Duration kOverloadAfter = std::chrono::seconds(6);
  static constexpr Duration kRecoverAfter = std::chrono::seconds(10);

  [[nodiscard]] bool is_high(std::uint32_t percent, std::uint32_t threshold) const {
    return threshold > 0 && percent * 10 >= threshold * (overloaded_ ? 9 : 10);
  }

  MachineLoad thresholds_;
  bool overloaded_ = false;
  std::optional<MonoTime> change_at_;
};

}  // namespace baton::agent
