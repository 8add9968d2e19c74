#include "common/base/machine_memory.h"

#include <algorithm>
#include <cstdlib>
#include <fstream>

namespace baton {
namespace {

// Returns the number after `key` in the first line that begins with it, or 0.
std::uint64_t number_in_file(const std::string& path, const std::string& key = "") {
  std::ifstream file(path);
  for (std::string line; std::getline(file, line);) {
    if (line.starts_with(key)) return std::strtoull(line.c_str() + key.size(), nullptr, 10);
  }
  return 0;
}

struct MemoryCgroup {
  std::string files;  // The path of each of its files begins with this.
  bool is_v2 = false;
};

std::vector<MemoryCgroup> cgroups_around(const std::string& proc, const std::string& cgroups) {
  std::vector<MemoryCgroup> all;
  std::ifstream lines(proc + "/self/cgroup");
  for (std::string line; std::getline(lines, line);) {
    const bool is_v2 = line.starts_with("0::/");
    if (!is_v2 && line.find(":memory:/") == std::string::npos) continue;
    const std::string root = is_v2 ? cgroups : cgroups + "/memory";
    // A container may see its own cgroup at the root, and nothing at the path in this line.
    all.push_back({root + "/memory.", is_v2});
    for (std::string path = line.substr(line.find('/')); path.size() > 1;
         path.resize(path.rfind('/')))
      all.push_back({root + path + "/memory.", is_v2});
  }
  return all;
}

}  // namespace

std::vector<MemoryUse> memory_uses(const std::string& proc, const std::string& cgroups) {
  const std::uint64_t total = number_in_file(proc + "/meminfo", "MemTotal:");
  const std::uint64_t available = number_in_file(proc + "/meminfo", "MemAvailable:");
  std::vector<MemoryUse> all{{total << 10, (total - available) << 10}};
  for (const auto& [files, is_v2] : cgroups_around(proc, cgroups)) {
    const std::uint64_t limit = number_in_file(files + (is_v2 ? "max" : "limit_in_bytes"));
    if (limit == 0 || limit >= all.front().limit) continue;
    const std::uint64_t used = number_in_file(files + (is_v2 ? "current" : "usage_in_bytes"));
    const std::string prefix = is_v2 ? "" : "total_";
    const std::uint64_t cache = number_in_file(files + "stat", prefix + "active_file ") +
                                number_in_file(files + "stat", prefix + "inactive_file ");
    all.push_back({limit, used - std::min(used, cache)});
  }
  return all;
}

std::uint64_t memory_limit(const std::string& proc, const std::string& cgroups) {
  std::uint64_t least = 0;
  const auto lower_to = [&least](std::uint64_t limit) {
    if (limit != 0 && (least == 0 || limit < least)) least = limit;
  };
  lower_to(number_in_file(proc + "/meminfo", "MemTotal:") << 10);
  for (const auto& [files, is_v2] : cgroups_around(proc, cgroups)) {
    lower_to(number_in_file(files + (is_v2 ? "max" : "limit_in_bytes")));
    // Version 1 also tells the limits of the cgroups above that a container cannot see.
    lower_to(is_v2 ? number_in_file(files + "high")
                   : number_in_file(files + "stat", "hierarchical_memory_limit "));
  }
  return least;
}

std::uint64_t process_memory(const std::string& proc) {
  const std::string status = proc + "/self/status";
  const std::uint64_t anonymous = number_in_file(status, "RssAnon:");
  // A sandbox such as gVisor tells only the sum with the mapped files.
  const std::uint64_t resident = anonymous != 0 ? anonymous : number_in_file(status, "VmRSS:");
  return (resident + number_in_file(status, "VmSwap:")) << 10;
}

}  // namespace baton
