#include "agent/exec/process_table.h"

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <optional>
#include <sstream>
#include <system_error>

#include "common/base/text/plain_text.h"

namespace baton::exec {
namespace {

constexpr unsigned kForkedWithoutExec = 0x40;  // PF_FORKNOEXEC

// Parses "PID (NAME) STATE PARENT GROUP SESSION ...". Field 22 is the start time. NAME may contain
// any character, including ")".
std::optional<ProcessRow> row_of(const std::string& folder, pid_t pid) {
  std::ifstream file(folder + "/" + std::to_string(pid) + "/stat");
  std::string line;
  if (!std::getline(file, line, '\0') || line.rfind(')') == std::string::npos) return std::nullopt;
  std::istringstream fields(line.substr(line.rfind(')') + 1));
  ProcessRow row{.pid = pid};
  char state = 0;
  std::string skipped;
  fields >> state >> row.parent >> row.group >> row.session;
  unsigned flags = 0;
  fields >> skipped >> skipped >> flags;
  row.forked = (flags & kForkedWithoutExec) != 0;
  for (int field = 10; field < 20; ++field) fields >> skipped;
  fields >> row.threads >> skipped >> row.began >> skipped >> row.resident_pages;
  // A process whose first thread has ended looks like a zombie.
  if (!fields || (state == 'Z' && row.threads <= 1) || state == 'X') return std::nullopt;
  return row;
}

template <class Belongs>
ProcessSet with_all_below(const Belongs& belongs, const std::vector<ProcessRow>& rows) {
  ProcessSet found;
  for (bool grown = true; grown;) {
    grown = false;
    for (const ProcessRow& row : rows) {
      if (!found.contains(row.pid) && (belongs(row) || found.contains(row.parent))) {
        found.emplace(row.pid, row);
        grown = true;
      }
    }
  }
  return found;
}

}  // namespace

std::optional<ProcessRow> running_process(pid_t pid) { return row_of("/proc", pid); }

std::vector<ProcessRow> running_processes(const std::string& folder) {
  std::vector<ProcessRow> rows;
  std::error_code error;
  for (std::filesystem::directory_iterator entry(folder, error), end; !error && entry != end;
       entry.increment(error)) {
    const auto pid = parse_integer<pid_t>(entry->path().filename().string());
    if (!pid) continue;
    if (const auto row = row_of(folder, *pid)) rows.push_back(*row);
  }
  return rows;
}

ProcessSet belonging_to(pid_t session, const ProcessSet& known,
                        const std::vector<ProcessRow>& rows) {
  return with_all_below(
      [&](const ProcessRow& row) {
        const auto before = known.find(row.pid);
        return row.session == session ||
               (before != known.end() && before->second.began == row.began);
      },
      rows);
}

ProcessSet below(pid_t parent, const std::vector<ProcessRow>& rows) {
  return with_all_below([&](const ProcessRow& row) { return row.parent == parent; }, rows);
}

ProcessSet below(pid_t parent) {
  std::error_code error;
  if (!std::filesystem::exists("/proc/thread-self/children", error))
    return below(parent, running_processes());
  ProcessSet found;
  for (std::vector<pid_t> parents{parent}; !parents.empty();) {
    const std::string threads = "/proc/" + std::to_string(parents.back()) + "/task";
    parents.pop_back();
    for (std::filesystem::directory_iterator thread(threads, error), end; !error && thread != end;
         thread.increment(error)) {
      std::ifstream children(thread->path() / "children");
      for (pid_t pid = 0; children >> pid;) {
        const auto row = running_process(pid);
        if (row && found.emplace(pid, *row).second) parents.push_back(pid);
      }
    }
  }
  return found;
}

bool holds_pipe(const ProcessSet& processes, ino_t pipe) {
  const std::string name = "pipe:[" + std::to_string(pipe) + "]";
  for (const auto& [pid, row] : processes) {
    std::error_code error;
    for (std::filesystem::directory_iterator file("/proc/" + std::to_string(pid) + "/fd", error),
         end;
         !error && file != end; file.increment(error)) {
      std::error_code closed;
      if (std::filesystem::read_symlink(file->path(), closed) == name) return true;
    }
  }
  return false;
}

}  // namespace baton::exec
