#include "agent/executors/script.h"

#include <algorithm>
#include <cctype>
#include <set>
#include <utility>

#include <nlohmann/json.hpp>

#include "common/base/status_macros.h"
#include "common/base/text/suggest.h"
#include "common/base/text/text_decoder.h"

namespace baton::agent {
namespace {

// Leaves half of an order to the guardian for the environment.
constexpr std::size_t kArgumentBytesMax = std::size_t{64} << 10;

// Skips spaces and, if it comes next, `sign`.
bool take_sign(std::string_view& text, char sign) {
  text.remove_prefix(std::min(text.find_first_not_of(" \t\n"), text.size()));
  if (!text.starts_with(sign)) return false;
  text.remove_prefix(1);
  return true;
}

// Tells `{"script": ...` from the shell's `{ "$command"; }`, even if the JSON is broken.
bool begins_like_object(std::string_view text) {
  if (!take_sign(text, '{')) return false;
  if (take_sign(text, '}')) return true;
  const char quote = text.starts_with('\'') ? '\'' : '"';  // Python prints a dict with single ones.
  if (!take_sign(text, quote)) return false;
  text.remove_prefix(std::min(text.find(quote), text.size()));
  return take_sign(text, quote) && take_sign(text, ':');
}

// Other fields are the producer's business, but a typo would run the script without its input, and
// some have a meaning for other job runners.
Status check_fields(const nlohmann::json& object, std::vector<std::string>& warnings) {
  std::set<std::string> settings{
      "cwd",     "dir",     "env",         "environment",       "interpreter", "shell",
      "timeout", "workdir", "working_dir", "working_directory", "workingdir",  "workingdirectory"};
  for (const auto& field : object.items()) {
    std::string name = field.key();
    for (char& c : name) c = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
    if (settings.erase(name) > 0)
      warnings.push_back("the field '" + field.key() +
                         "' is ignored; only 'script', 'args' and 'stdin' count");
    const std::string meant =
        name == "arguments" ? "args" : suggest(name, {"script", "args", "stdin"});
    if (!meant.empty() && !object.contains(meant))
      return refusal("unknown field '" + field.key() + "': did you mean '" + meant + "'?");
  }
  return {};
}

// Puts the numbers in lists into quotes, since the parser would make 3.1 of 3.10.
std::string with_quoted_numbers(std::string_view json) {
  std::string quoted;
  int lists = 0;
  while (!json.empty()) {
    const char first = json.front();
    const bool is_number = lists > 0 && (first == '-' || (first >= '0' && first <= '9'));
    std::size_t length = is_number ? json.find_first_not_of("0123456789+-.eE") : 1;
    if (first == '"') {
      while (length < json.size() && json[length] != '"') length += json[length] == '\\' ? 2U : 1U;
      ++length;
    }
    if (first == '[') ++lists;
    if (first == ']') --lists;
    const std::string_view token = json.substr(0, length);
    const char* quote = is_number ? "\"" : "";
    quoted.append(quote).append(token).append(quote);
    json.remove_prefix(token.size());
  }
  return quoted;
}

Result<std::vector<std::string>> arguments_of(const nlohmann::json& list) {
  const Status wrong = refusal("'args' must be a list of texts or numbers");
  if (!list.is_array() && !list.is_null()) return wrong;
  std::vector<std::string> arguments;
  std::size_t bytes = 0;
  for (const nlohmann::json& item : list) {
    if (item.is_structured() || item.is_null()) return wrong;
    arguments.push_back(item.is_string() ? item.get<std::string>() : item.dump());
    if (arguments.back().find('\0') != std::string::npos) return refusal("'args' has a NUL byte");
    bytes += arguments.back().size() + 1;
    if (bytes > kArgumentBytesMax) return refusal("'args' is larger than 64 KiB; use 'stdin'");
  }
  return arguments;
}

Result<Script> script_of_object(const std::string& text) {
  nlohmann::json object = nlohmann::json::parse(with_quoted_numbers(text), nullptr, false);
  if (!object.is_object())
    return refusal("the payload begins like an object but is not valid JSON");
  Script script;
  BATON_RETURN_IF_ERROR(check_fields(object, script.warnings));
  if (!object["script"].is_string()) return refusal("the payload needs a text in 'script'");
  BATON_ASSIGN_OR_RETURN(script.text, plain_text(object["script"].get<std::string>()));
  BATON_ASSIGN_OR_RETURN(script.arguments, arguments_of(object["args"]));
  if (const nlohmann::json& input = object["stdin"]; !input.is_null()) {
    if (!input.is_string()) return refusal("'stdin' must be a text");
    script.input = input.get<std::string>();
  }
  return script;
}

}  // namespace

Status refusal(std::string why) { return {ErrorCode::kInvalidArgument, std::move(why)}; }

Result<std::string> plain_text(std::string_view bytes) {
  TextDecoder decoder;
  std::string decoded;
  BATON_RETURN_IF_ERROR(decoder.add(bytes, decoded));
  BATON_RETURN_IF_ERROR(decoder.end(decoded));
  // Lines that end with CR alone. In the middle of a one-line command, a CR is meant as it is.
  if (decoded.find('\n') == std::string::npos &&
      (decoded.starts_with('#') || decoded.ends_with('\r')))
    std::ranges::replace(decoded, '\r', '\n');
  std::string text;
  for (const char byte : decoded) {
    if (byte == '\n' && text.ends_with('\r')) text.pop_back();
    text += byte;
  }
  if (text.ends_with('\r')) text.pop_back();  // "$(cat FILE)" has removed the LF.
  return text;
}

Result<Script> parse_script(std::string_view payload) {
  Script script;
  BATON_ASSIGN_OR_RETURN(script.text, plain_text(payload));
  if (begins_like_object(script.text)) {
    BATON_ASSIGN_OR_RETURN(script, script_of_object(script.text));
  }
  if (script.text.find_first_not_of(" \t\n") == std::string::npos)
    return refusal("the script is empty");
  if (script.text.find('\0') != std::string::npos)
    return refusal("the script has a NUL byte, so it is not text");
  return script;
}

ProgramPlan plan_script(std::vector<std::string> interpreter, const std::string& script_file,
                        Script script) {
  ProgramPlan plan{interpreter.front(), std::move(interpreter), std::move(script.input),
                   std::move(script.text)};
  plan.warnings = std::move(script.warnings);
  plan.arguments.push_back(script_file);
  plan.arguments.insert(plan.arguments.end(), script.arguments.begin(), script.arguments.end());
  return plan;
}

}  // namespace baton::agent
