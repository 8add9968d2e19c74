// Limiter: keeps one attempt within its limits for memory and processes.
//
// With a cgroup the kernel enforces the limits, and the limiter reads its counters. Without one it
// adds up what /proc shows, so a task can exceed a limit between two checks. Resource limits would
// not do: RLIMIT_AS counts unused address space, and RLIMIT_NPROC all processes of the user.
#pragma once

#include <cstdint>
#include <string>

#include "agent/exec/process_table.h"
#include "common/base/status.h"

namespace baton::agent {

// For all processes of a task together. 0 means no limit.
struct ResourceLimits {
  std::uint64_t memory_bytes = 0;
  std::uint64_t processes = 0;  // Threads count too.
};

// Returns the folder of this process's cgroup v2 if it was delegated, else an empty string.
std::string delegated_cgroup();
// Moves this process into a child of `cgroup`, and enables limits for the children. Changes nothing
// and fails if controllers are missing or other processes are in it.
Status divide_cgroup(const std::string& cgroup);

class Limiter {
 public:
  explicit Limiter(ResourceLimits limits) : limits_(limits) {}
  // Removes the cgroup, unless it still has processes.
  ~Limiter();
  Limiter(const Limiter&) = delete;
  Limiter& operator=(const Limiter&) = delete;

  // Creates `folder` as a cgroup with the limits. After a failure the limiter works without one.
  // No other attempt may use it, since files in /dev/shm count against it until they are deleted.
  Status use_cgroup(const std::string& folder);
  // Returns the file through which a task joins the cgroup, or an empty string.
  [[nodiscard]] std::string cgroup_procs() const {
    return cgroup_.empty() ? "" : cgroup_ + "/cgroup.procs";
  }

  // If the task has broken a limit since the last call, kills it and returns the reason for its
  // history. Otherwise returns an empty string.
  std::string enforce(const exec::ProcessSet& processes);

 private:
  enum class Breach : std::uint8_t {
    kNone,
    kMemory,
    kProcesses,
    kMachineMemory,
    kMachineProcesses
  };
  Breach read_counters();
  [[nodiscard]] Breach add_up(const exec::ProcessSet& processes) const;

  ResourceLimits limits_;
  std::string cgroup_;
  std::uint64_t limit_hits_ = 0;
  std::uint64_t memory_kills_ = 0;
  std::uint64_t refused_forks_ = 0;
};

}  // namespace baton::agent
