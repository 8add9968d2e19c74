#include "agent/host/task_environment.h"

#include <cstdlib>

namespace baton::agent {

Result<Variables> task_environment(const std::vector<std::string>& extra) {
  // Python would hold back what it prints into a pipe, and lose it when it is stopped.
  Variables variables{{"PATH", "/usr/local/bin:/usr/bin:/bin"}, {"PYTHONUNBUFFERED", "1"}};
  for (const char* name : {"PATH", "HOME", "USER", "LOGNAME", "LANG", "LC_ALL", "LC_CTYPE", "TZ"}) {
    if (const char* value = std::getenv(name)) variables[name] = value;
  }
  for (const std::string& word : extra) {
    const std::string name = word.substr(0, word.find('='));
    if (name.empty() || name.find_first_of(" ,") != std::string::npos)
      return Status(ErrorCode::kInvalidArgument, "'" + word + "' is neither NAME nor NAME=VALUE");
    if (name.starts_with("BATON_") || name == "TMPDIR")
      return Status(ErrorCode::kInvalidArgument, "the agent sets TMPDIR and BATON_* itself");
    const char* value = name == word ? std::getenv(name.c_str()) : &word[name.size() + 1];
    if (value == nullptr) return Status(ErrorCode::kInvalidArgument, name + " is not set");
    variables[name] = value;
  }
  return variables;
}

}  // namespace baton::agent
