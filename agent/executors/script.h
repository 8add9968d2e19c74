// Reads payloads that hold a script: the text itself, or {"script": ..., "args": [...], "stdin": ...}.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "agent/executors/executor.h"

namespace baton::agent {

struct Script {
  std::string text;
  std::vector<std::string> arguments = {};
  std::string input = {};
  std::vector<std::string> warnings = {};  // What it seems to ask for and will not get.
};

// Returns invalid_argument with the cause if `payload` holds no script.
Result<Script> parse_script(std::string_view payload);
// Plans `interpreter... script_file arguments...`. The first word is a path.
ProgramPlan plan_script(std::vector<std::string> interpreter, const std::string& script_file,
                        Script script);

// Removes a byte order mark, converts UTF-16, and turns line ends into LF.
Result<std::string> plain_text(std::string_view bytes);
// Returns the error for a payload that no agent could run.
Status refusal(std::string why);

}  // namespace baton::agent
