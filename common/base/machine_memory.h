// Reads how much memory the machine has, and the cgroups around this process allow.
//
// The limit of a container or a systemd unit counts with either version of cgroups, and so does that
// of each cgroup above it. Tests pass plain folders in place of /proc and /sys/fs/cgroup.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace baton {

struct MemoryUse {
  std::uint64_t limit = 0;  // Above this, the kernel kills a process.
  std::uint64_t used = 0;   // Without the cache of files, which the kernel can take back.
};

// Returns that of the machine, and then that of each cgroup around this process that has less.
// Unreadable values are 0.
std::vector<MemoryUse> memory_uses(const std::string& proc, const std::string& cgroups);

// Returns the most that this process can use before the kernel kills or throttles it, or 0 if that
// is unknown.
std::uint64_t memory_limit(const std::string& proc = "/proc",
                           const std::string& cgroups = "/sys/fs/cgroup");

// Returns the memory of this process that no file backs, including what is swapped out.
std::uint64_t process_memory(const std::string& proc = "/proc");

}  // namespace baton
