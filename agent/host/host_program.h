// HostProgram: the real processes and files of one task.
//
// The task's folder holds the files of agent/exec/child_files.h, the script, and `work`, the empty
// directory in which the program starts.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "agent/exec/child_files.h"
#include "agent/exec/child_process.h"
#include "agent/exec/last_line.h"
#include "agent/executors/executor.h"
#include "agent/host/limiter.h"
#include "agent/host/request_signal.h"
#include "agent/host/short_path.h"
#include "agent/host/work_directory.h"
#include "agent/host/write_watch.h"
#include "agent/machine.h"

namespace baton::agent {

// A place for one task at a time. Everything below its guardian belongs to that task.
struct Slot {
  std::unique_ptr<exec::Guardian> guardian = {};
  bool busy = false;
};

// What the programs of an agent share.
struct ProgramSupport {
  AsioLoop& loop;
  WorkDirectory& work_directory;
  ShortPath& short_path;
  std::string managers;
  std::vector<std::string> environment;
  exec::ExitCodes dead_on;
  ResourceLimits limits;
  std::string cgroup;  // The parent of the attempts' cgroups, or empty.
  KnownExecutables executables = {};
  WriteWatch writes{loop};
  AsioWorker cleaner{loop, "cleaner"};  // Removing a large folder must not delay heartbeats.
};

class HostProgram final : public Program {
 public:
  // `support` and `slot` must outlive this object.
  HostProgram(ProgramSupport& support, Slot& slot, ProgramEvents events);
  // Kills what still runs.
  ~HostProgram() override;
  HostProgram(const HostProgram&) = delete;
  HostProgram& operator=(const HostProgram&) = delete;

  // Returns the errors of Machine::start().
  Status start(const client::Delivery& task, const Executor& executor);
  void want_checkpoint(bool wanted) override;
  void stop(Duration grace) override;

 private:
  Result<exec::ChildProcess::Spec> prepare(const client::Delivery& task, const Executor& executor);
  void check_later();
  void check();
  void look_at_files(bool with_checkpoint = true);
  void on_exit(const exec::ChildExit& exit);
  ProgramEnd end_of(const exec::ChildExit& exit);
  [[nodiscard]] std::string request_file() const {
    return files_->folder() + "/checkpoint-request";
  }

  ProgramSupport& support_;
  Slot& slot_;
  const ProgramEvents events_;
  Token token_;
  Limiter limiter_;
  exec::LastLine last_error_;
  std::shared_ptr<exec::ChildFiles> files_;
  std::string checkpoint_file_;
  std::shared_ptr<exec::ChildProcess> process_;
  Loop::TimerId next_check_ = 0;
  MonoTime next_look_{};
  bool asked_ = false;
  WriteWatch::Id watch_ = WriteWatch::kNone;
  std::optional<RequestSignal> request_;  // Set while a request is unanswered.
  bool stopping_ = false;
  std::string breach_;  // The limit that it broke, if any.
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace baton::agent
