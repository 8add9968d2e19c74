// EXEC: runs the operator's command with the payload on stdin, as `baton consume --exec` does.

#include <utility>

#include "agent/executors/executor.h"

namespace baton::agent {
namespace {

class ExecExecutor final : public Executor {
 public:
  explicit ExecExecutor(std::string command) : command_(std::move(command)) {}

  Result<ProgramPlan> plan(const std::string& payload, const std::string&) const override {
    // Relative paths, as in `./resize.sh`, must mean what they mean under `consume`.
    return ProgramPlan{.path = "/bin/sh",
                       .arguments = {"sh", "-c", command_},
                       .input = payload,
                       .in_agent_directory = true};
  }

 private:
  std::string command_;
};

}  // namespace

MadeExecutor make_exec(const ExecutorSettings& settings) {
  if (settings.command.empty()) return Status(ErrorCode::kNotFound, "exec needs --exec CMD");
  return {std::make_shared<ExecExecutor>(settings.command)};
}

}  // namespace baton::agent
