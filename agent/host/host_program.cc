#include "agent/host/host_program.h"

#include <chrono>
#include <filesystem>
#include <utility>

#include <sys/stat.h>
#include <unistd.h>

#include "agent/host/small_files.h"
#include "common/base/status_macros.h"

namespace baton::agent {
namespace {

constexpr Duration kCheckLimitsEvery = std::chrono::milliseconds(100);
constexpr Duration kLookAtFilesEvery = std::chrono::milliseconds(500);

}  // namespace

HostProgram::HostProgram(ProgramSupport& support, Slot& slot, ProgramEvents events)
    : support_(support), slot_(slot), events_(std::move(events)), limiter_(support.limits) {}

HostProgram::~HostProgram() {
  *alive_ = false;
  support_.loop.cancel(next_check_);
  support_.writes.remove(watch_);
  if (process_) process_->terminate(Duration(0));
  if (!files_) return;
  support_.cleaner.run([files = std::move(files_)] { remove_task_folder(files->folder()); }, [] {});
}

// ---- starting ----------------------------------------------------------------------------------

Status HostProgram::start(const client::Delivery& task, const Executor& executor) {
  token_ = task.token;
  BATON_ASSIGN_OR_RETURN(exec::ChildProcess::Spec spec, prepare(task, executor));
  spec.on_output = [this, alive = alive_](LogStream stream, std::string_view bytes, Closure ready) {
    if (!*alive) return;
    if (stream == LogStream::kStderr) last_error_.add(bytes);
    events_.on_output(stream, bytes, std::move(ready));
  };
  auto done = [this, &slot = slot_, alive = alive_](const exec::ChildExit& exit) {
    slot.busy = false;
    if (*alive) on_exit(exit);
  };
  BATON_ASSIGN_OR_RETURN(process_, exec::ChildProcess::start(support_.loop, *slot_.guardian,
                                                             std::move(spec), std::move(done)));
  slot_.busy = true;
  check_later();
  return {};
}

Result<exec::ChildProcess::Spec> HostProgram::prepare(const client::Delivery& task,
                                                      const Executor& executor) {
  BATON_ASSIGN_OR_RETURN(files_,
                         exec::ChildFiles::make(kTaskFolderPrefix, support_.work_directory.path()));
  const std::string script = files_->folder() + "/script";
  const std::string directory = files_->folder() + "/work";
  BATON_ASSIGN_OR_RETURN(ProgramPlan plan, executor.plan(task.payload, script));
  if (!plan.script.empty()) {
    BATON_RETURN_IF_ERROR(put_contents(script, plan.script));
    ::chmod(script.c_str(), S_IRWXU);  // For a script that starts itself again.
  }
  if (::mkdir(directory.c_str(), S_IRWXU) != 0) return system_failure("cannot create " + directory);
  std::string complaint;
  const exec::ChildFiles::Paths paths = files_->open(task, complaint);
  // Rather leave the task to another agent than start it over.
  if (!complaint.empty())
    return Status(ErrorCode::kUnavailable, "cannot write " + paths.checkpoint);
  checkpoint_file_ = paths.checkpoint;
  if (!support_.cgroup.empty()) {  // If this fails, the limiter polls.
    const std::string name = std::filesystem::path(files_->folder()).filename();
    (void)limiter_.use_cgroup(support_.cgroup + "/" + name);
  }
  for (const std::string& warning : plan.warnings) events_.on_remark(warning);

  std::vector<std::string> variables = exec::task_variables(task, paths, support_.managers);
  variables.insert(variables.end(),
                   {"BATON_CHECKPOINT_REQUEST_FILE=" + request_file(),
                    "BATON_TASK_DIR=" + directory, "TMPDIR=" + support_.short_path.of(directory)});
  variables.insert(variables.end(), support_.environment.begin(), support_.environment.end());
  return exec::ChildProcess::Spec{
      .input = std::move(plan.input),
      .environment = std::move(variables),
      .program =
          exec::Invocation{std::move(plan.path), std::move(plan.arguments),
                           plan.in_agent_directory ? "" : directory, limiter_.cgroup_procs()}};
}

// ---- while it runs -----------------------------------------------------------------------------

void HostProgram::check_later() {
  next_check_ = support_.loop.call_after(kCheckLimitsEvery, [this] { check(); });
}

void HostProgram::check() {
  const exec::ProcessSet processes = exec::below(slot_.guardian->pid());
  breach_ = limiter_.enforce(processes);
  if (!breach_.empty()) return process_->terminate(Duration(0));
  check_later();
  if (stopping_) return;
  const MonoTime now = support_.loop.now();
  if (request_) request_->send(processes, now);
  if (now < next_look_) return;
  next_look_ = now + kLookAtFilesEvery;
  (void)support_.work_directory.restore();            // The next start reports a failure.
  (void)note_processes(files_->folder(), processes);  // Without the note there is still the mark.
  support_.short_path.restore();
  files_->keep_fresh(now);
  // The watch reports the checkpoint when it is whole.
  look_at_files(watch_ == WriteWatch::kNone);
}

void HostProgram::look_at_files(bool with_checkpoint) {
  std::string complaint;
  auto change = files_->look(token_, complaint);
  if (!complaint.empty()) events_.on_remark(complaint);
  if (!change) return;
  // `> FILE` empties the file for a moment, which must not cost a moving task its checkpoint.
  if (!with_checkpoint || ((asked_ || stopping_) && change->checkpoint == ""))
    change->checkpoint.reset();
  if (change->checkpoint) request_.reset();
  if (change->checkpoint || change->percent || !change->text.empty())
    events_.on_progress(std::move(*change));
}

void HostProgram::want_checkpoint(bool wanted) {
  asked_ = wanted;
  request_.reset();
  support_.writes.remove(std::exchange(watch_, WriteWatch::kNone));
  if (!wanted) {
    ::unlink(request_file().c_str());
    return files_->reread_checkpoint(token_);
  }
  watch_ = support_.writes.add(checkpoint_file_, [this] {
    files_->reread_checkpoint(token_);
    look_at_files();
  });
  look_at_files();
  if (const Status put = put_contents(request_file(), ""); !put.ok())
    events_.on_remark(put.message());
  request_.emplace(support_.executables)
      .send(exec::below(slot_.guardian->pid()), support_.loop.now());
}

// ---- ending ------------------------------------------------------------------------------------

void HostProgram::stop(Duration grace) {
  stopping_ = true;
  if (!asked_) look_at_files();
  // Death closes a half-written file too, so the watch can no longer be trusted.
  support_.writes.remove(std::exchange(watch_, WriteWatch::kNone));
  process_->terminate(grace);
}

void HostProgram::on_exit(const exec::ChildExit& exit) {
  support_.loop.cancel(next_check_);
  support_.writes.remove(std::exchange(watch_, WriteWatch::kNone));
  if (std::string late = limiter_.enforce({}); breach_.empty()) breach_ = std::move(late);
  if (exit.late_writer != exec::LateWriter::kNone)
    events_.on_remark("a process that outlasted the program was killed; what it wrote may be cut");
  ProgramEnd end = end_of(exit);
  // If our signal killed it, it may have been in the middle of writing.
  const bool cut_short = exit.interrupted && (exit.signal != 0 || exit.code > 128);
  const bool exited_well = exit.ok() && !exit.interrupted && breach_.empty();
  if (!exited_well) look_at_files(!cut_short && breach_.empty());
  const auto on_end = events_.on_end;  // It may destroy us.
  on_end(std::move(end));
}

ProgramEnd HostProgram::end_of(const exec::ChildExit& exit) {
  using Kind = ProgramEnd::Kind;
  if (!exit.start.ok()) return {Kind::kNotStarted, exit.start.message()};
  if (!breach_.empty()) return {Kind::kFailed, breach_};
  if (exit.interrupted) return {Kind::kStopped};
  if (exit.ok()) {
    const exec::SuspendWish read = files_->suspend_wish(token_);
    if (!read.ok()) return {Kind::kFailed, read.status().message()};
    if (const auto& wait = read.value()) return {.kind = Kind::kSuspended, .suspend = *wait};
    return {.kind = Kind::kSucceeded, .late_writer = exit.late_writer};
  }
  if (exit.signal != 0) return {Kind::kFailed, exit.to_string()};
  exec::NackWish wish = files_->nack_wish(token_);
  for (const std::string& complaint : wish.complaints)
    events_.on_remark("BATON_NACK_FILE: " + complaint);
  if (support_.dead_on[static_cast<std::size_t>(exit.code)]) wish.options = {.dead = true};
  const std::string last_error =
      last_error_.text({files_->folder(), support_.short_path.of(files_->folder())});
  const std::string reason = exit.to_string() + (last_error.empty() ? "" : ": " + last_error);
  return {Kind::kFailed, wish.reason.value_or(reason), wish.options};
}

}  // namespace baton::agent
