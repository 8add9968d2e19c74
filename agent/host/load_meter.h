// LoadMeter: how busy the machine's processors are, and how full its memory is.
#pragma once

#include <cstdint>
#include <string>
#include <utility>

#include "agent/machine.h"

namespace baton::agent {

class LoadMeter {
 public:
  explicit LoadMeter(std::string proc = "/proc") : proc_(std::move(proc)) {}
  // The processors' share is the average since the last call. Unreadable values are 0.
  MachineLoad measure();
  [[nodiscard]] std::uint64_t memory_bytes() const;

 private:
  std::string proc_;
  std::uint64_t ticks_ = 0;
  std::uint64_t busy_ticks_ = 0;
  std::uint32_t cpu_percent_ = 0;
};

}  // namespace baton::agent
