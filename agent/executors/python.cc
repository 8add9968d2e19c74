// PYTHON_SCRIPT: runs a script with the first python3 in the tasks' PATH.

#include <sstream>
#include <utility>

#include <unistd.h>

#include "agent/executors/executor.h"
#include "agent/executors/script.h"
#include "common/base/status_macros.h"

namespace baton::agent {
namespace {

class PythonExecutor final : public Executor {
 public:
  explicit PythonExecutor(std::string interpreter) : interpreter_(std::move(interpreter)) {}

  Result<ProgramPlan> plan(const std::string& payload,
                           const std::string& script_file) const override {
    BATON_ASSIGN_OR_RETURN(Script script, parse_script(payload));
    std::string line;
    std::getline(std::istringstream(script.text) >> std::ws, line);
    const bool is_ours = line.ends_with(interpreter_) || line.ends_with("env python3") ||
                         line.ends_with("env python");
    if (line.starts_with("#!") && !is_ours) {
      script.warnings.push_back("the #! line is ignored: PYTHON_SCRIPT runs " + interpreter_ +
                                ", and SHELL what that line names");
    }
    return plan_script({interpreter_}, script_file, std::move(script));
  }

 private:
  std::string interpreter_;
};

}  // namespace

MadeExecutor make_python(const ExecutorSettings& settings) {
  std::istringstream folders(settings.search_path);
  for (std::string folder; std::getline(folders, folder, ':');) {
    const std::string path = folder + "/python3";
    if (folder.starts_with('/') && ::access(path.c_str(), X_OK) == 0)
      return {std::make_shared<PythonExecutor>(path)};
  }
  return Status(ErrorCode::kNotFound, "there is no python3 in PATH");
}

}  // namespace baton::agent
