// LoadMeter: how busy the machine's processors are, and how full its memory is.
//
// The memory limit of a container or a systemd unit counts too, with either version of cgroups.
#pragma once

#include <cstdint>
#include <string>
#include <utility>

#include "agent/machine.h"

namespace baton::agent {

class LoadMeter {
 public:
  explicit LoadMeter(std::string proc = "/proc", std::string cgroups = "/sys/fs/cgroup")
      : proc_(std::move(proc)), cgroups_(std::move(cgroups)) {}
  // The processors' share is the average since the last call. Unreadable values are 0.
  MachineLoad measure();
  // Returns half of the machine's memory, or less if the agent would not survive that in its container.
  [[nodiscard]] std::uint64_t task_bytes_default() const;
  // Returns the most that this process and its children can use.
  [[nodiscard]] std::uint64_t memory_bytes() const;

 private:
  std::string proc_;
  std::string cgroups_;
  std::uint64_t ticks_ = 0;
  std::uint64_t busy_ticks_ = 0;
  std::uint32_t cpu_percent_ = 0;
};

}  // namespace baton::agent
