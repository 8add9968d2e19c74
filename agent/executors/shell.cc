// SHELL: runs a script with /bin/sh, or with the interpreter that its "#!" line names.

#include <iterator>
#include <sstream>
#include <utility>

#include "agent/executors/executor.h"
#include "agent/executors/script.h"
#include "common/base/status_macros.h"

namespace baton::agent {
namespace {

constexpr std::size_t kFirstLineBytesMax = 256;  // As in Linux.

// The script is not executed directly, because the work directory may be mounted noexec.
std::vector<std::string> interpreter_of(const std::string& text) {
  if (!text.starts_with("#!")) return {"/bin/sh"};
  std::istringstream line(text.substr(0, text.find('\n')).substr(2, kFirstLineBytesMax));
  // Through the shell, so that a missing interpreter fails the task with the usual message.
  std::vector<std::string> words{"/bin/sh", "-c", "exec \"$@\"", "sh"};
  words.insert(words.end(), std::istream_iterator<std::string>(line), {});
  return words;
}

class ShellExecutor final : public Executor {
 public:
  Result<ProgramPlan> plan(const std::string& payload,
                           const std::string& script_file) const override {
    BATON_ASSIGN_OR_RETURN(Script script, parse_script(payload));
    std::vector<std::string> interpreter = interpreter_of(script.text);
    return plan_script(std::move(interpreter), script_file, std::move(script));
  }
};

}  // namespace

MadeExecutor make_shell(const ExecutorSettings&) { return {std::make_shared<ShellExecutor>()}; }

}  // namespace baton::agent
