#include "agent/exec/command_runner.h"

#include <algorithm>
#include <optional>
#include <utility>

#include <signal.h>

#include "agent/exec/claim_words.h"
#include "agent/exec/command_times.h"
#include "common/base/messages.h"
#include "common/base/text/duration_text.h"

namespace baton::exec {
namespace {

// How often to check the commands' files for new progress and checkpoints.
constexpr Duration kLookAtFilesEvery = std::chrono::seconds(1);

void say_failed(const client::Claim& claim, const ChildExit& exit, const NackWish& wish) {
  for (const std::string& complaint : wish.complaints) say(claim, "BATON_NACK_FILE: " + complaint);
  std::string what = exit.to_string();
  if (wish.reason) what += ": " + *wish.reason;
  if (wish.options.delay) what += "; retrying in " + to_text(*wish.options.delay);
  if (wish.options.dead) what += "; it is dead";
  say(claim, what);
}

void say_and_log(const client::Claim& claim, const std::string& what) {
  say(claim, what);
  claim.write_log(LogStream::kStderr, log_remark(what));
}

// Signals wait until it is destroyed.
class HeldSignals {
 public:
  HeldSignals() {
    sigset_t all;
    ::sigfillset(&all);
    ::pthread_sigmask(SIG_BLOCK, &all, &before_);
  }
  ~HeldSignals() { ::pthread_sigmask(SIG_SETMASK, &before_, nullptr); }
  HeldSignals(const HeldSignals&) = delete;
  HeldSignals& operator=(const HeldSignals&) = delete;

 private:
  sigset_t before_{};
};

}  // namespace

Result<CommandSupport> CommandSupport::make(const std::string& command) {
  // Until the guardian has stepped aside, a signal that ends us would leave the folder behind.
  const HeldSignals held;
  CommandSupport support;
  auto files = ChildFiles::make();
  if (files.ok()) {
    support.files = std::move(files).value();
  } else {  // Commands can run without these files.
    print_message("progress and checkpoints are not kept: " + files.status().to_string());
  }
  BATON_ASSIGN_OR_RETURN(support.guardian,
                         Guardian::start({.command = command,
                                          .folder = support.files ? support.files->folder() : ""}));
  return support;
}

CommandRunner::CommandRunner(AsioLoop& loop, client::Admin& admin, CommandSupport support,
                             Options options, Events events)
    : loop_(loop),
      admin_(admin),
      options_(std::move(options)),
      events_(std::move(events)),
      support_(std::move(support)),
      limits_(loop, admin) {
  support_.guardian->attach(loop, [this] {
    ending_ = true;
    events_.broken();
  });
}

// ---- beginning ---------------------------------------------------------------------------------

void CommandRunner::run(client::Claim claim) {
  if (ending_) return claim.release(false);
  const client::Delivery& task = claim.delivery();
  limits_.refresh(task.queue);
  const Result<ChildFiles::Paths> files = files_of(claim);
  if (!files.ok()) return not_started(claim, files.status());
  auto child =
      ChildProcess::start(loop_, *support_.guardian,
                          {.input = task.payload,
                           .environment = task_variables(task, files.value(), options_.managers)},
                          [this, claim](ChildExit exit) { on_exit(claim, std::move(exit)); });
  if (child.ok()) {
    auto limit = std::make_unique<TimeLimit>(loop_, admin_, claim, options_.kill_grace,
                                             [this, claim] { lose(claim); });
    children_.insert_or_assign(task.token,
                               Child{claim, std::move(child).value(), std::move(limit)});
    report_start_later(task.token);
    return look_later();
  }
  not_started(claim, child.status());
}

void CommandRunner::report_start_later(Token token) {
  loop_.call_after(kReportStartAfter, [this, token] {
    const auto child = children_.find(token);
    if (child != children_.end()) child->second.claim.report_start();
  });
}

// Release after a pause: the cause (too many processes, say) would make the next start fail too.
void CommandRunner::not_started(const client::Claim& claim, const Status& why) {
  if (support_.files) support_.files->close(claim.delivery().token);
  events_.not_started(why);
  loop_.call_after(kStartPause, [claim] { claim.release(false); });
}

// If the files cannot be written (a full disk, say), the command runs without them. But it
// would take missing signals for a timeout, and would start over without its checkpoint.
Result<ChildFiles::Paths> CommandRunner::files_of(const client::Claim& claim) {
  std::string complaint;
  ChildFiles::Paths paths;
  if (support_.files) paths = support_.files->open(claim.delivery(), complaint);
  if (!support_.files || !complaint.empty()) {
    if (!claim.delivery().checkpoint.empty())
      return Status(ErrorCode::kUnavailable, "cannot write BATON_CHECKPOINT_FILE");
    if (!claim.delivery().signals.empty())
      return Status(ErrorCode::kUnavailable, "cannot write BATON_SIGNALS_FILE");
  }
  if (!complaint.empty()) say(claim, complaint);
  return paths;
}

// ---- progress and checkpoints ------------------------------------------------------------------

void CommandRunner::look_later() {
  if (std::exchange(looking_, true)) return;
  loop_.call_after(kLookAtFilesEvery, [this] {
    looking_ = false;
    if (support_.files) support_.files->keep_fresh(loop_.now());
    for (const auto& [token, child] : children_) {
      if (!child.claim.superseded()) save_changes(child.claim);
    }
    if (!children_.empty()) look_later();
  });
}

void CommandRunner::save_changes(const client::Claim& claim) {
  if (!support_.files) return;
  std::string complaint;
  auto changes = support_.files->look(claim.delivery().token, complaint);
  if (!complaint.empty()) say(claim, complaint);
  if (!changes) return;
  claim.save(std::move(*changes), [claim](const client::OperationResult& result) {
    const bool over = result.status.code() == ErrorCode::kClaimSuperseded ||
                      result.status.code() == ErrorCode::kConflict;
    if (!result.status.ok() && !over) say(claim, "not saved: " + result.status.to_string());
  });
}

// ---- ending ------------------------------------------------------------------------------------

void CommandRunner::lose(const client::Claim& claim) {
  const auto child = children_.find(claim.delivery().token);
  if (child != children_.end()) child->second.process->terminate(options_.kill_grace);
}

void CommandRunner::end_all() {
  ending_ = true;
  for (const auto& [token, child] : children_) child.process->terminate(options_.kill_grace);
}

void CommandRunner::on_exit(const client::Claim& claim, ChildExit exit) {
  const Token token = claim.delivery().token;
  const auto child = children_.extract(token);
  // Save before the nack ends the claim.
  if (exit.start.ok() && !exit.ok() && !claim.superseded()) save_changes(claim);
  NackWish wish = wish_of(claim, exit);
  std::optional<client::SuspendOptions> wait;
  if (exit.start.ok() && exit.ok() && support_.files) {
    SuspendWish read = support_.files->suspend_wish(token);
    if (read.ok()) {
      wait = std::move(read).value();
    } else {
      wish.reason = read.status().message();
    }
  }
  if (support_.files) support_.files->close(token);
  if (!exit.start.ok()) return not_started(claim, exit.start);
  ++unreported_;
  if (child && child.mapped().time_limit->has_passed() && exit.interrupted) {
    time_out(claim, child.mapped().time_limit->limit());
  } else if (wait) {
    suspend(claim, std::move(*wait));
  } else if (exit.ok() && !wish.reason) {
    succeed(claim, std::move(exit.output), exit.late_writer);
  } else if (ending_) {
    release(claim);
  } else {
    nack(claim, exit, std::move(wish));
  }
}

// Only a command that exited with an error has a wish. One killed by a signal is nacked as usual.
NackWish CommandRunner::wish_of(const client::Claim& claim, const ChildExit& exit) const {
  if (exit.code <= 0) return {};
  NackWish wish = support_.files ? support_.files->nack_wish(claim.delivery().token) : NackWish{};
  if (options_.dead_on[static_cast<std::size_t>(exit.code)]) {
    wish.options = {.delay = {}, .dead = true};
  }
  return wish;
}

void CommandRunner::suspend(const client::Claim& claim, client::SuspendOptions wait) {
  claim.suspend(std::move(wait), [this, claim](const client::OperationResult& result) {
    report(claim, result, "suspended");
  });
}

void CommandRunner::release(const client::Claim& claim) {
  claim.release(true, [this, claim](const client::OperationResult& result) {
    report(claim, result, "released");
  });
}

// To the user this is a lost claim, as it is if the ledger comes first.
void CommandRunner::time_out(const client::Claim& claim, Millis limit) {
  claim.time_out(limit, [this, claim, limit](client::OperationResult result) {
    if (result.status.ok()) result.status = {ErrorCode::kClaimSuperseded, timeout_reason(limit)};
    report(claim, result, lost_word(claim));
  });
}

void CommandRunner::succeed(const client::Claim& claim, KeptOutput output, LateWriter late) {
  if (late != LateWriter::kNone && !claim.superseded())
    say_and_log(claim, "a process that outlasted the command was cut off; output may be missing");
  if (output.size() == 0) return ack(claim, output, 0, late);
  const auto kept = std::make_shared<const KeptOutput>(std::move(output));
  limits_.with_limit(claim.delivery().queue, [this, claim, kept, late](std::size_t bytes_max) {
    ack(claim, *kept, bytes_max, late);
  });
}

void CommandRunner::ack(const client::Claim& claim, const KeptOutput& output, std::size_t bytes_max,
                        LateWriter late) {
  const auto result =
      std::make_shared<const RunResult>(result_of(output, bytes_max, late, options_.result_type));
  if (!result->cut_note.empty()) say_and_log(claim, result->cut_note);
  claim.ack(result->bytes, result->ack_options(),
            [this, claim, result](const client::OperationResult& answer) {
              report(claim, answer, "done", *result);
            });
}

void CommandRunner::nack(const client::Claim& claim, const ChildExit& exit, NackWish wish) {
  // If the claim was lost, we terminated the command ourselves.
  if (!claim.superseded()) say_failed(claim, exit, wish);
  claim.nack(
      wish.reason ? std::move(*wish.reason) : exit.to_string(), wish.options,
      [this, claim](const client::OperationResult& result) { report(claim, result, "nacked"); });
}

void CommandRunner::report(const client::Claim& claim, const client::OperationResult& answer,
                           const std::string& outcome, const RunResult& result) {
  --unreported_;
  if (events_.answered(claim, answer)) return events_.ended(claim, outcome, result);
  events_.ended(claim, failed_word(claim, answer.status), {});
}

}  // namespace baton::exec
