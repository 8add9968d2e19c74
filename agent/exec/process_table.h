// Reads the process table, to find all the processes that a command has started.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include <sys/types.h>

namespace baton::exec {

struct ProcessRow {
  pid_t pid = 0;
  pid_t parent = 0;
  pid_t group = 0;
  pid_t session = 0;
  std::uint64_t began = 0;  // The start time, which tells apart processes with a reused pid.
  std::uint64_t threads = 0;
  std::uint64_t resident_pages = 0;
  bool forked = false;  // It has not called exec, so it runs its parent's program.
};

// Returns nullopt if the process is gone or a zombie.
std::optional<ProcessRow> running_process(pid_t pid);
// Returns all processes except zombies. `folder` is where procfs is mounted. An empty result means
// that it is unreadable, since at least the caller is running.
std::vector<ProcessRow> running_processes(const std::string& folder = "/proc");

using ProcessSet = std::map<pid_t, ProcessRow>;

// Returns the members of `session`, the processes in `known` that still run, and the descendants of
// both. A process that left the session is thus found while its parent runs, and later via `known`.
ProcessSet belonging_to(pid_t session, const ProcessSet& known,
                        const std::vector<ProcessRow>& rows);
// Returns all descendants of `parent`.
ProcessSet below(pid_t parent, const std::vector<ProcessRow>& rows);
// The same, without reading the whole table if the kernel lists the children of a process.
ProcessSet below(pid_t parent);

// Returns true if one of `processes` has the pipe with this inode open.
bool holds_pipe(const ProcessSet& processes, ino_t pipe);

}  // namespace baton::exec
