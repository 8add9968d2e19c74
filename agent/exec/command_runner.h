// CommandRunner: runs a shell command for each claim, and acks or nacks by its exit status.
//
// Exit code 0 acks, even if the output, progress or checkpoint cannot be saved, unless the command
// has written a suspend file.
//
// A command that end_all() terminated has neither succeeded nor failed,
// so its task is released. One that was terminated at its time limit ends as an expiry.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "agent/exec/child_files.h"
#include "agent/exec/child_process.h"
#include "agent/exec/claim_runner.h"
#include "agent/exec/guardian.h"
#include "agent/exec/kept_output.h"
#include "agent/exec/nack_wish.h"
#include "agent/exec/output_limits.h"
#include "agent/exec/run_result.h"
#include "agent/exec/time_limit.h"
#include "client/client.h"
#include "client/consumer.h"
#include "common/net/asio_loop.h"

namespace baton::exec {

// The resources needed to run commands. Creating them forks, so do it before the loop starts, while
// this process is still small.
struct CommandSupport {
  // Warns on stderr if the files cannot be created. Returns unavailable if commands cannot be run.
  static Result<CommandSupport> make(const std::string& command);

  std::unique_ptr<ChildFiles> files;  // Null if there is no temporary folder.
  std::unique_ptr<Guardian> guardian;
};

class CommandRunner final : public ClaimRunner {
 public:
  struct Options {
    std::string managers;  // The value of BATON_MANAGER.
    std::string result_type;
    ExitCodes dead_on;
    Duration kill_grace;  // From SIGTERM to SIGKILL.
  };
  struct Events {
    // Called with the answer to an ack, nack or release. Must return true if it was accepted.
    std::function<bool(const client::Claim&, const client::OperationResult&)> answered;
    // Called with the outcome of each task and the part of its output that became the result.
    std::function<void(const client::Claim&, const std::string& outcome, const RunResult&)> ended;
    // Called if the guardian was killed. All commands are dead, and no more can be run.
    std::function<void()> broken;
    // Called if a command could not be started. Its task is released.
    std::function<void(const Status&)> not_started;
  };
  CommandRunner(AsioLoop& loop, client::Admin& admin, CommandSupport support, Options options,
                Events events);

  void run(client::Claim claim) override;
  void lose(const client::Claim& claim) override;
  void end_all() override;
  [[nodiscard]] std::size_t running() const override { return children_.size(); }
  [[nodiscard]] bool idle() const override { return children_.empty() && unreported_ == 0; }

 private:
  struct Child {
    client::Claim claim;
    std::shared_ptr<ChildProcess> process;
    std::unique_ptr<TimeLimit> time_limit;
  };

  Result<ChildFiles::Paths> files_of(const client::Claim& claim);
  void report_start_later(Token token);
  void not_started(const client::Claim& claim, const Status& why);
  void on_exit(const client::Claim& claim, ChildExit exit);
  [[nodiscard]] NackWish wish_of(const client::Claim& claim, const ChildExit& exit) const;
  void look_later();
  void save_changes(const client::Claim& claim);
  void suspend(const client::Claim& claim, client::SuspendOptions wait);
  void release(const client::Claim& claim);
  void time_out(const client::Claim& claim, Millis limit);
  void succeed(const client::Claim& claim, KeptOutput output, LateWriter late);
  void ack(const client::Claim& claim, const KeptOutput& output, std::size_t bytes_max,
           LateWriter late);
  void nack(const client::Claim& claim, const ChildExit& exit, NackWish wish);
  void report(const client::Claim& claim, const client::OperationResult& answer,
              const std::string& outcome, const RunResult& result = {});

  AsioLoop& loop_;
  client::Admin& admin_;
  const Options options_;
  const Events events_;
  CommandSupport support_;
  OutputLimits limits_;
  std::map<Token, Child> children_;  // Keyed by the claim's token.
  std::size_t unreported_ = 0;       // Commands that have ended, and wait for the cluster's answer.
  bool looking_ = false;             // A check of the files is scheduled.
  bool ending_ = false;              // All commands are being terminated.
};

}  // namespace baton::exec
