// SHELL: runs a script with /bin/sh, or with the interpreter that its "#!" line names.

#include <algorithm>
#include <iterator>
#include <sstream>
#include <utility>

#include "agent/executors/executor.h"
#include "agent/executors/script.h"
#include "common/base/status_macros.h"

namespace baton::agent {
namespace {

constexpr std::size_t kFirstLineBytesMax = 4096;

// Linux passes all that follows the interpreter as one argument. `bash -e -u`, `timeout 60 bash` and
// `env python3 -u` would fail that way, so plain words are split, as macOS does.
Result<std::vector<std::string>> arguments_after(const std::string& interpreter,
                                                 const std::string& rest) {
  std::istringstream list(rest);
  std::vector<std::string> words(std::istream_iterator<std::string>(list), {});
  const std::vector<std::string> as_one(rest.empty() ? 0 : 1, rest);
  const bool is_plain = rest.find_first_of("\"'\\#") == std::string::npos;
  const auto is_option = [](const std::string& word) { return word.starts_with('-'); };
  if (interpreter != "env" && !interpreter.ends_with("/env")) return is_plain ? words : as_one;
  // In -uPS1 the letter belongs to the value of another option.
  const bool splits = is_option(rest) && rest.find('S') != std::string::npos &&
                      rest.find('S') == rest.find_first_not_of("iv0", 1);
  const bool env_splits = splits || rest.starts_with("--s");
  if (!env_splits && !is_plain)
    return refusal("the #! line needs `env -S` for quotes or a comment");
  if (env_splits) {
    const std::size_t option_end = rest.find_first_of(splits ? "S" : "= \t");
    list = std::istringstream(option_end == std::string::npos ? "" : rest.substr(option_end + 1));
    words.assign(std::istream_iterator<std::string>(list), {});
  }
  // Otherwise env would start the script, and the script env, for ever.
  for (auto word = words.begin(); word != words.end(); ++word) {
    if (!is_option(*word) && word->find('=') == std::string::npos)
      return env_splits ? as_one : words;
    const std::string last = word->substr(std::min(word->find_first_not_of("-iv0"), word->size()));
    const bool has_value = last == "u" || last == "C" ||
                           (word->size() > 2 && (std::string_view("--unset").starts_with(*word) ||
                                                 std::string_view("--chdir").starts_with(*word)));
    if (has_value && ++word == words.end()) break;
  }
  return refusal("the #! line names no program after env");
}

// The script is not executed directly, because the work directory may be mounted noexec.
Result<std::vector<std::string>> interpreter_of(const std::string& text) {
  std::string first_line = text.starts_with("#!") ? text.substr(2, text.find('\n') - 2) : "";
  if (first_line.size() > kFirstLineBytesMax) return refusal("the #! line is longer than 4 KiB");
  first_line.resize(first_line.find_last_not_of(" \t") + 1);
  std::istringstream line(first_line);
  std::string interpreter;
  std::string rest;
  if (!(line >> interpreter)) return std::vector<std::string>{"/bin/sh"};
  std::getline(line >> std::ws, rest);
  // Through the shell, so that a missing interpreter fails the task with the usual message.
  std::vector<std::string> words{"/bin/sh", "-c", "exec \"$@\"", "sh", interpreter};
  BATON_ASSIGN_OR_RETURN(const auto arguments, arguments_after(interpreter, rest));
  words.insert(words.end(), arguments.begin(), arguments.end());
  return words;
}

// A multi-line string begins with a line feed, and interpreters too look only at the first line.
void bring_first_line_up(Script& script) {
  const std::size_t first = script.text.find_first_not_of(" \t\n\r");
  if (first != std::string::npos && script.text.compare(first, 2, "#!") == 0) {
    script.text.erase(0, first);
    return;
  }
  std::istringstream lines(script.text);
  for (std::string line; std::getline(lines >> std::ws, line) && line.starts_with('#');) {
    if (line.starts_with("#!/"))
      return script.warnings.push_back("the #! line is ignored, since a comment comes before it");
  }
}

class ShellExecutor final : public Executor {
 public:
  Result<ProgramPlan> plan(const std::string& payload,
                           const std::string& script_file) const override {
    BATON_ASSIGN_OR_RETURN(Script script, parse_script(payload));
    bring_first_line_up(script);
    BATON_ASSIGN_OR_RETURN(std::vector<std::string> interpreter, interpreter_of(script.text));
    return plan_script(std::move(interpreter), script_file, std::move(script));
  }
};

}  // namespace

MadeExecutor make_shell(const ExecutorSettings&) { return {std::make_shared<ShellExecutor>()}; }

}  // namespace baton::agent
