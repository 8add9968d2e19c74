// Executor: turns the payload of one type of task into a program to run.
//
// The directory, files, variables and limits are the same for all types and are not its concern. To
// add a type, write a file like shell.cc and list it in table.cc.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "common/base/status.h"
#include "common/base/time.h"

namespace baton::agent {

struct ProgramPlan {
  std::string path;
  std::vector<std::string> arguments;  // The first is the program's name.
  std::string input = {};
  std::string script = {};          // If not empty, written to the script file before the start.
  bool in_agent_directory = false;  // Start where the agent runs, not in the task's directory.
  std::vector<std::string> warnings = {};  // For the task's log.
};

class Executor {
 public:
  virtual ~Executor() = default;
  // Returns invalid_argument if no agent could run `payload`, which makes the task dead.
  [[nodiscard]] virtual Result<ProgramPlan> plan(const std::string& payload,
                                                 const std::string& script_file) const = 0;
};

// What the operator has configured.
struct ExecutorSettings {
  std::string search_path = {};                 // The PATH of the tasks.
  std::string command = {};                     // --exec
  std::vector<std::string> command_types = {};  // --exec-type
  Millis compute_time{0};                       // --compute-time
};

using MadeExecutor = Result<std::shared_ptr<const Executor>>;
// Makes an executor, or says what this machine lacks for it.
using MakeExecutor = MadeExecutor(const ExecutorSettings&);

}  // namespace baton::agent
