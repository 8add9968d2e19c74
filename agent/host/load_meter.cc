#include "agent/host/load_meter.h"

#include <algorithm>
#include <sstream>
#include <vector>

#include "agent/host/small_files.h"

namespace baton::agent {
namespace {

constexpr std::uint64_t kTicksMin = 50;  // Fewer say little, so the last share stays.

std::uint32_t percent_of(std::uint64_t part, std::uint64_t whole) {
  return whole == 0 ? 0 : static_cast<std::uint32_t>(100 * std::min(part, whole) / whole);
}

struct MemoryUse {
  std::uint64_t limit = 0;
  std::uint64_t used = 0;  // without the cache of files, which the kernel can take back
};

void add_if_limited(const std::string& cgroup, bool is_v2, std::vector<MemoryUse>& all) {
  const auto read = [&cgroup](const char* name) { return contents_of(cgroup + "/memory." + name); };
  const std::uint64_t limit = number_after(read(is_v2 ? "max" : "limit_in_bytes"), "");
  if (limit == 0 || limit >= all.front().limit) return;
  const std::uint64_t used = number_after(read(is_v2 ? "current" : "usage_in_bytes"), "");
  const std::string counts = read("stat");
  const std::string prefix = is_v2 ? "" : "total_";
  const std::uint64_t cache = number_after(counts, prefix + "active_file ") +
                              number_after(counts, prefix + "inactive_file ");
  all.push_back({limit, used - std::min(used, cache)});
}

// Returns that of the machine, and then that of each cgroup around this process that has less.
std::vector<MemoryUse> memory_uses(const std::string& proc, const std::string& cgroups) {
  const std::string machine = contents_of(proc + "/meminfo");
  const std::uint64_t total = number_after(machine, "MemTotal:");
  std::vector<MemoryUse> all{{total << 10, (total - number_after(machine, "MemAvailable:")) << 10}};
  std::istringstream lines(contents_of(proc + "/self/cgroup"));
  for (std::string line; std::getline(lines, line);) {
    const bool is_v2 = line.starts_with("0::/");
    if (!is_v2 && line.find(":memory:/") == std::string::npos) continue;
    const std::string root = is_v2 ? cgroups : cgroups + "/memory";
    // A container may see its own cgroup at the root, and nothing at the path in this line.
    add_if_limited(root, is_v2, all);
    for (std::string path = line.substr(line.find('/')); path.size() > 1;
         path.resize(path.rfind('/')))
      add_if_limited(root + path, is_v2, all);
  }
  return all;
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
