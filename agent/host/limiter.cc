#include "agent/host/limiter.h"

#include <cerrno>
#include <csignal>
#include <utility>

#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "agent/host/small_files.h"
#include "common/base/status_macros.h"
#include "common/base/text/duration_text.h"

namespace baton::agent {
namespace {

Status make_cgroup(const std::string& folder) {
  if (::mkdir(folder.c_str(), 0755) == 0 || errno == EEXIST) return {};
  return system_failure("cannot create " + folder);
}

std::string cgroup_value(std::uint64_t limit) { return limit == 0 ? "max" : std::to_string(limit); }

}  // namespace

std::string delegated_cgroup() {
  const std::string line = contents_of("/proc/self/cgroup");
  if (!line.starts_with("0::/")) return "";  // The controllers belong to cgroup v1.
  const std::string folder = "/sys/fs/cgroup" + line.substr(3, line.find('\n') - 3);
  // A cgroup is delegated by giving it to a user. Root owns all others, so it needs systemd's mark.
  const bool ours = ::geteuid() == 0
                        ? ::getxattr(folder.c_str(), "trusted.delegate", nullptr, 0) > 0
                        : ::access(folder.c_str(), W_OK) == 0;
  return ours ? folder : "";
}

Status divide_cgroup(const std::string& cgroup) {
  const std::string controllers = contents_of(cgroup + "/cgroup.controllers");
  if (controllers.find("memory") == std::string::npos ||
      controllers.find("pids") == std::string::npos)
    return {ErrorCode::kUnavailable, "the cgroup lacks the controller memory or pids"};
  if (contents_of(cgroup + "/cgroup.procs") != std::to_string(::getpid()) + "\n")
    return {ErrorCode::kUnavailable, "the cgroup has other processes"};
  // Only a cgroup without processes can limit its children.
  BATON_RETURN_IF_ERROR(make_cgroup(cgroup + "/agent"));
  BATON_RETURN_IF_ERROR(put_contents(cgroup + "/agent/cgroup.procs", "0"));
  return put_contents(cgroup + "/cgroup.subtree_control", "+memory +pids");
}

Status Limiter::use_cgroup(const std::string& folder) {
  BATON_RETURN_IF_ERROR(make_cgroup(folder));
  BATON_RETURN_IF_ERROR(put_contents(folder + "/memory.max", cgroup_value(limits_.memory_bytes)));
  BATON_RETURN_IF_ERROR(put_contents(folder + "/pids.max", cgroup_value(limits_.processes)));
  // The file is missing if the kernel does not count swap.
  if (limits_.memory_bytes > 0) (void)put_contents(folder + "/memory.swap.max", "0");
  cgroup_ = folder;
  read_counters();
  return {};
}

std::string Limiter::enforce(const exec::ProcessSet& processes) {
  const Breach breach = cgroup_.empty() ? add_up(processes) : read_counters();
  if (breach == Breach::kNone) return "";
  if (!cgroup_.empty()) (void)put_contents(cgroup_ + "/cgroup.kill", "1");  // Since Linux 5.14.
  for (const auto& [pid, row] : processes) ::kill(pid, SIGKILL);
  if (breach == Breach::kProcesses)
    return "too many processes: the limit is " + std::to_string(limits_.processes);
  if (limits_.memory_bytes == 0) return "out of memory";
  return "out of memory: the limit is " + bytes_text(limits_.memory_bytes);
}

Limiter::Breach Limiter::read_counters() {
  const std::uint64_t kills = number_after(contents_of(cgroup_ + "/memory.events"), "oom_kill ");
  const std::uint64_t forks = number_after(contents_of(cgroup_ + "/pids.events"), "max ");
  const bool refused = std::exchange(refused_forks_, forks) < forks;
  if (std::exchange(memory_kills_, kills) < kills) return Breach::kMemory;
  return refused ? Breach::kProcesses : Breach::kNone;
}

Limiter::Breach Limiter::add_up(const exec::ProcessSet& processes) const {
  const auto page_bytes = static_cast<std::uint64_t>(::getpagesize());
  std::uint64_t threads = 0;
  std::uint64_t bytes = 0;
  for (const auto& [pid, row] : processes) {
    threads += row.threads;
    bytes += row.resident_pages * page_bytes;
  }
  if (limits_.processes > 0 && threads > limits_.processes) return Breach::kProcesses;
  if (limits_.memory_bytes == 0 || bytes <= limits_.memory_bytes) return Breach::kNone;
  // That sum counts a shared page once for each process. The exact one is slower to read.
  bytes = 0;
  for (const auto& [pid, row] : processes) {
    std::uint64_t share = number_after(contents_of(pid, "smaps_rollup"), "Pss:") << 10;
    if (share == 0)
      share = exec::running_process(pid).value_or(exec::ProcessRow()).resident_pages * page_bytes;
    bytes += share;
  }
  return bytes > limits_.memory_bytes ? Breach::kMemory : Breach::kNone;
}

}  // namespace baton::agent
