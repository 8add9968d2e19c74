// CommandRunner: runs the command of `baton consume --exec` on each task, and ends the claim by how it
// ended.
//
// Success is success: a command that exits 0 makes its task done, whatever of its output, progress or
// checkpoint cannot be kept. What we have ended ourselves is neither done nor failed, and is released.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "client/client.h"
#include "client/commands/child_files.h"
#include "client/commands/child_process.h"
#include "client/commands/guardian.h"
#include "client/commands/kept_output.h"
#include "client/commands/nack_wish.h"
#include "client/commands/output_limits.h"
#include "client/consumer.h"
#include "common/net/asio_loop.h"

namespace baton::commands {

// What commands need before there is a loop: made first, while this process is small.
struct CommandSupport {
  // Says on stderr what is missing. unavailable: commands cannot be run at all.
  static Result<CommandSupport> make(const std::string& command);

  std::unique_ptr<ChildFiles> files;  // none: there is no place for them
  std::unique_ptr<Guardian> guardian;
};

class CommandRunner {
 public:
  struct Options {
    std::string managers;  // as BATON_MANAGER has them
    std::string result_type;
    ExitCodes dead_on;
  };
  struct Events {
    // An operation that ended a claim was answered; whether it was accepted.
    std::function<bool(const client::Claim&, const client::OperationResult&)> answered;
    // What became of a task, with the result that was kept of it.
    std::function<void(const client::Claim&, const std::string& outcome, const KeptOutput::Cut&)>
        ended;
    // The guardian was killed: all commands are dead, and no more can be run.
    std::function<void()> broken;
  };
  CommandRunner(AsioLoop& loop, client::Admin& admin, CommandSupport support, Options options,
                Events events);

  void run(client::Claim claim);
  // A claim was lost: its command ends.
  void lose(const client::Claim& claim);
  // All commands end, and their tasks are released.
  void end_all();
  [[nodiscard]] std::size_t running() const { return children_.size(); }

 private:
  struct Child {
    client::Claim claim;
    std::shared_ptr<ChildProcess> process;
  };

  [[nodiscard]] std::vector<std::string> environment_of(const client::Delivery& task,
                                                        const ChildFiles::Paths& files) const;
  ChildFiles::Paths files_of(const client::Claim& claim);
  void report_start_later(Token token);
  void not_started(const client::Claim& claim, const Status& why);
  void on_exit(const client::Claim& claim, ChildExit exit);
  [[nodiscard]] NackWish wish_of(const client::Claim& claim, const ChildExit& exit) const;
  void look_later();
  void save_changes(const client::Claim& claim);
  void release(const client::Claim& claim);
  void succeed(const client::Claim& claim, KeptOutput output);
  void ack(const client::Claim& claim, const KeptOutput& output, std::size_t bytes_max);
  void nack(const client::Claim& claim, const ChildExit& exit, NackWish wish);

  AsioLoop& loop_;
  const Options options_;
  const Events events_;
  CommandSupport support_;
  OutputLimits limits_;
  std::map<Token, Child> children_;  // by the token of the claim they work on
  bool looking_ = false;             // a look at their files is planned
  bool ending_ = false;              // we end them
};

}  // namespace baton::commands
