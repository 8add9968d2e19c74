#include "agent/host/limiter.h"

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <filesystem>
#include <map>
#include <system_error>
#include <utility>
#include <vector>

#include <sys/stat.h>
#include <sys/syscall.h>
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

Status set_limits(const std::string& cgroup, const ResourceLimits& limits) {
  BATON_RETURN_IF_ERROR(put_contents(cgroup + "/memory.max", cgroup_value(limits.memory_bytes)));
  BATON_RETURN_IF_ERROR(put_contents(cgroup + "/pids.max", cgroup_value(limits.processes)));
  // The file is missing if the kernel does not count swap.
  if (limits.memory_bytes > 0) (void)put_contents(cgroup + "/memory.swap.max", "0");
  return {};
}

// A task may have made cgroups of its own in it.
void remove_cgroup(const std::string& cgroup) {
  std::vector<std::string> folders{cgroup};
  std::error_code error;
  for (std::filesystem::recursive_directory_iterator entry(cgroup, error), end;
       !error && entry != end; entry.increment(error)) {
    if (entry->is_directory(error)) folders.push_back(entry->path());
  }
  for (; !folders.empty(); folders.pop_back()) ::rmdir(folders.back().c_str());
}

// Once the first thread of a process has ended, only the others tell of its memory.
exec::ProcessRow living_thread(const exec::ProcessRow& row) {
  if (row.resident_pages > 0 || row.threads <= 1) return row;
  for (const exec::ProcessRow& thread : exec::running_processes(process_file(row.pid, "task"))) {
    if (thread.resident_pages > 0) return thread;
  }
  return row;
}

std::uint64_t resident_bytes(const exec::ProcessRow& row) {
  return living_thread(row).resident_pages * static_cast<std::uint64_t>(::getpagesize());
}

// True of the child of a vfork until it calls exec.
bool shares_memory(const exec::ProcessRow& child, const exec::ProcessSet& processes) {
  const auto parent = processes.find(child.parent);
  if (!child.forked || parent == processes.end()) return false;
  constexpr int kCompareMemory = 1;  // KCMP_VM
  const auto order = ::syscall(SYS_kcmp, child.pid, child.parent, kCompareMemory, 0, 0);
  // Containers often forbid that call. A real fork begins without its parent's file pages.
  return order < 0 ? child.resident_pages == parent->second.resident_pages : order == 0;
}

// Returns the process's share of the memory that the kernel cannot take back, as it can a file's.
std::uint64_t held_bytes(pid_t pid) {
  const std::string shares = contents_of(pid, "smaps_rollup");
  if (shares.find("Pss_Anon:") != std::string::npos) {
    const std::uint64_t own = number_after(shares, "Pss_Anon:");
    // Pages given back with MADV_FREE are clean, and count in full for each process that shares them.
    const std::uint64_t of_others =
        std::min(std::max(own, number_after(shares, "Anonymous:")) - own,
                 number_after(shares, "Shared_Clean:"));
    const std::uint64_t lazy = std::max(of_others, number_after(shares, "LazyFree:"));
    const std::uint64_t freed = std::min(own, lazy - of_others);
    return (own - freed + number_after(shares, "Pss_Shmem:")) << 10;
  }
  // The kernel is older than 5.3, or the process hides its maps.
  const std::string status = contents_of(pid, "status");
  const std::uint64_t all = number_after(status, "RssAnon:") + number_after(status, "RssShmem:");
  return (shares.empty() ? all : std::min(all, number_after(shares, "Pss:"))) << 10;
}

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

Limiter::~Limiter() {
  if (!cgroup_.empty()) remove_cgroup(cgroup_);
}

Status Limiter::use_cgroup(const std::string& folder) {
  BATON_RETURN_IF_ERROR(make_cgroup(folder));
  if (Status set = set_limits(folder, limits_); !set.ok()) {
    remove_cgroup(folder);
    return set;
  }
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
  if (breach == Breach::kMachineProcesses) return "too many processes on the machine";
  if (breach == Breach::kMachineMemory) return "out of memory on the machine";
  return "out of memory: the limit is " + bytes_text(limits_.memory_bytes);
}

// Kills and refused forks are also counted if the machine, or a cgroup above, has run out.
Limiter::Breach Limiter::read_counters() {
  const std::string events = contents_of(cgroup_ + "/memory.events");
  const std::uint64_t kills = number_after(events, "oom_kill ");
  const std::uint64_t forks = number_after(contents_of(cgroup_ + "/pids.events"), "max ");
  const bool refused = std::exchange(refused_forks_, forks) < forks;
  if (std::exchange(memory_kills_, kills) < kills) {
    const std::uint64_t hits = number_after(events, "oom ");
    return std::exchange(limit_hits_, hits) < hits ? Breach::kMemory : Breach::kMachineMemory;
  }
  if (!refused) return Breach::kNone;
  const std::uint64_t peak = number_after(contents_of(cgroup_ + "/pids.peak"), "");  // Linux 6.1.
  const bool below_limit = limits_.processes == 0 || (peak > 0 && peak < limits_.processes);
  return below_limit ? Breach::kMachineProcesses : Breach::kProcesses;
}

Limiter::Breach Limiter::add_up(const exec::ProcessSet& processes) const {
  std::uint64_t threads = 0;
  std::uint64_t bytes = 0;
  for (const auto& [pid, row] : processes) {
    threads += row.threads;
    bytes += resident_bytes(row);
  }
  if (limits_.processes > 0 && threads > limits_.processes) return Breach::kProcesses;
  if (limits_.memory_bytes == 0 || bytes <= limits_.memory_bytes) return Breach::kNone;
  // That sum counts files, and a shared page once for each process. The exact one is slower to read.
  std::map<pid_t, std::uint64_t> shares;
  for (const auto& [pid, row] : processes) {
    if (!shares_memory(row, processes)) shares[pid] = held_bytes(living_thread(row).pid);
  }
  // A process that has ended or called exec meanwhile has left its share to those read after it.
  bytes = 0;
  for (const auto& [pid, share] : shares)
    bytes +=
        std::min(share, resident_bytes(exec::running_process(pid).value_or(exec::ProcessRow())));
  return bytes > limits_.memory_bytes ? Breach::kMemory : Breach::kNone;
}

}  // namespace baton::agent
