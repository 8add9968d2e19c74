#include "agent/host/load_meter.h"

#include <algorithm>
#include <sstream>

#include "agent/host/small_files.h"
#include "common/base/machine_memory.h"

namespace baton::agent {
namespace {

constexpr std::uint64_t kTicksMin = 50;  // Fewer say little, so the last share stays.

std::uint32_t percent_of(std::uint64_t part, std::uint64_t whole) {
  return whole == 0 ? 0 : static_cast<std::uint32_t>(100 * std::min(part, whole) / whole);
}

}  // namespace

MachineLoad LoadMeter::measure() {
  // "cpu USER NICE SYSTEM IDLE IOWAIT IRQ SOFTIRQ STEAL"
  std::istringstream line(contents_of(proc_ + "/stat"));
  line.ignore(3);
  std::uint64_t all = 0;
  std::uint64_t busy = 0;
  for (std::uint64_t column = 0, ticks = 0; column < 8 && line >> ticks; ++column) {
    all += ticks;
    if (column != 3 && column != 4) busy += ticks;
  }
  if (all >= ticks_ + kTicksMin) {
    cpu_percent_ = percent_of(busy - busy_ticks_, all - ticks_);
    ticks_ = all;
    busy_ticks_ = busy;
  }
  std::uint32_t fullest = 0;
  for (const MemoryUse& use : memory_uses(proc_, cgroups_))
    fullest = std::max(fullest, percent_of(use.used, use.limit));
  return {cpu_percent_, fullest};
}

std::uint64_t LoadMeter::memory_bytes() const {
  return std::ranges::min(memory_uses(proc_, cgroups_), {}, &MemoryUse::limit).limit;
}

std::uint64_t LoadMeter::task_bytes_default() const {
  return std::min(memory_uses(proc_, cgroups_).front().limit / 2, memory_bytes() / 10 * 9);
}

}  // namespace baton::agent
