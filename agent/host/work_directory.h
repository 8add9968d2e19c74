// WorkDirectory: the locked folder in which one agent keeps its tasks' files, and the notes by which
// its next life finds what it left behind.
//
// Guardians end the tasks of a dead agent, so there are leftovers only if they were killed too. A
// process is one if this is the same boot and it was noted with its pid and start time, has the
// former life's mark in its environment, or descends from such a process.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <utility>

#include "agent/exec/process_table.h"
#include "common/base/status.h"

namespace baton::agent {

// Begins the name of a task's folder. Other things in the work directory are left alone.
inline constexpr char kTaskFolderPrefix[] = "baton-task-";

class WorkDirectory {
 public:
  // Creates and locks the folder, kills the leftovers and removes their files. Returns conflict if
  // another agent has it, and denied if it is another user's or everyone may write to it.
  static Result<std::unique_ptr<WorkDirectory>> open(const std::string& path);
  ~WorkDirectory();
  WorkDirectory(const WorkDirectory&) = delete;
  WorkDirectory& operator=(const WorkDirectory&) = delete;

  [[nodiscard]] const std::string& path() const { return path_; }  // Absolute.
  // NAME=VALUE for every task's environment: boot id, pid and start time of this agent.
  [[nodiscard]] const std::string& mark() const { return mark_; }
  [[nodiscard]] std::size_t leftovers_killed() const { return leftovers_killed_; }
  // Creates and locks the folder again if somebody has removed or renamed it.
  Status restore();

 private:
  explicit WorkDirectory(std::string path) : path_(std::move(path)) {}
  Status take();
  void clear_former_life();

  std::string path_;
  std::string mark_;
  int lock_ = -1;
  std::size_t leftovers_killed_ = 0;
};

// Notes a task's processes in its folder.
Status note_processes(const std::string& task_folder, const exec::ProcessSet& processes);
// Removes a task's folder, even if the task has made parts of it read-only.
void remove_task_folder(const std::string& task_folder);

}  // namespace baton::agent
