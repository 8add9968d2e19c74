#include "programs/baton/produce/task_option_text.h"

#include <algorithm>
#include <type_traits>
#include <utility>
#include <vector>

#include "common/base/text/suggest.h"
#include "common/base/text/utf8.h"
#include "programs/baton/kit/json_numbers.h"
#include "programs/baton/kit/payload_json.h"

namespace baton::commands {
namespace {

Status invalid(std::string text) { return {ErrorCode::kInvalidArgument, std::move(text)}; }

Result<std::uint64_t> parse_in_range(const ValueType& type, std::string_view text) {
  if (type.kind == ValueKind::kBoolean && text != "true" && text != "false")
    return invalid("expected true or false");
  Result<std::uint64_t> number = parse_scalar(type, text);
  if (type.kind == ValueKind::kCount || type.kind == ValueKind::kToken) {
    if (number.ok() && type.admits(number.value())) return number;
    return invalid("'" + std::string(text) + "' is not a number from " + std::to_string(type.min) +
                   " to " + std::to_string(type.max));
  }
  if (!number.ok()) return number;
  if (type.kind == ValueKind::kDuration && number.value() > type.max)
    return invalid("at most 10 years");
  if (type.kind == ValueKind::kTime && (number.value() == 0 || number.value() > type.max))
    return invalid("the year is outside 1970 to 2200");
  return number;
}

template <class Scalar>
Status parse_into(const ValueType& type, std::string_view text, Scalar& value) {
  BATON_ASSIGN_OR_RETURN(const std::uint64_t number, parse_in_range(type, text));
  value = from_scalar<Scalar>(number);
  return {};
}

Status parse_into(const ValueType& type, std::string_view text, std::string& value) {
  if (text.empty()) return invalid("must not be empty");
  if (text.size() > type.max) return invalid("at most " + std::to_string(type.max) + " bytes");
  value = text;
  return {};
}

Status parse_into(const ValueType& type, std::string_view text, std::vector<TaskId>& value) {
  std::vector<TaskId> tasks;
  while (!text.empty()) {
    const std::size_t comma = std::min(text.find(','), text.size());
    BATON_ASSIGN_OR_RETURN(const TaskId task, parse_task_id(text.substr(0, comma)));
    tasks.push_back(task);
    text.remove_prefix(std::min(comma + 1, text.size()));
  }
  if (!type.admits(tasks.size())) return invalid("expected " + range_text(type) + " tasks");
  value = std::move(tasks);
  return {};
}

Status parse_into(const ValueType& type, std::string_view text, std::vector<std::string>& value) {
  constexpr std::string_view kWhiteSpace = " \t\n\v\f\r";
  std::vector<std::string> labels;
  for (std::size_t begin = 0; begin <= text.size();) {
    const std::size_t comma = std::min(text.find(',', begin), text.size());
    std::string& label = labels.emplace_back(text.substr(begin, comma - begin));
    label.erase(label.find_last_not_of(kWhiteSpace) + 1);
    label.erase(0, label.find_first_not_of(kWhiteSpace));
    begin = comma + 1;
  }
  BATON_RETURN_IF_ERROR(validate_labels(labels, type.max));
  value = std::move(labels);
  return {};
}

// `latest` and `order_key` both name the ordering key.
Status set_order_key(TaskOptions& options, std::string_view text, bool latest) {
  if (options.latest != latest && !options.order_key.empty() && options.order_key != text)
    return invalid("latest is the task's ordering key, so it excludes another order_key");
  BATON_RETURN_IF_ERROR(parse_into(task_option_table::kKey, text, options.order_key));
  options.latest = options.latest || latest;
  return {};
}

// ---- JSON -------------------------------------------------------------------------------------

const TaskOption* find_option(std::string_view key) {
  if (key == "labels") key = "label";  // as `task show` and REST call it
  const auto* found = std::ranges::find(kTaskOptions, key, &TaskOption::key);
  return key.empty() || found == kTaskOptions.end() ? nullptr : found;
}

Status unknown_key(const std::string& key) {
  std::vector<std::string> known{"payload", "payload_base64"};
  for (const TaskOption& option : kTaskOptions) {
    if (!option.key.empty()) known.emplace_back(option.key);
  }
  const std::string meant = suggest(key, known);
  return invalid("unknown key \"" + key + "\"" +
                 (meant.empty() ? "" : "; did you mean \"" + meant + "\"?"));
}

// Converts a JSON value to the text that the flag would take, or nullopt if there is none.
std::optional<std::string> flag_text(const Json& value) {
  if (value.is_string()) return value.get<std::string>();
  if (const std::optional<Json> number = as_integer(value)) return number->dump();
  if (value.is_boolean()) return value.get<bool>() ? "true" : "false";
  if (!value.is_array()) return std::nullopt;
  std::string list;
  for (const Json& item : value) {
    const auto text = item.is_array() ? std::nullopt : flag_text(item);
    if (!text) return std::nullopt;
    list += (list.empty() ? "" : ",") + *text;
  }
  return list;
}

Status set_from_json(TaskOptions& options, const std::string& key, const Json& value) {
  const TaskOption* option = find_option(key);
  if (option == nullptr) return unknown_key(key);
  if (value.is_null()) return {};
  const auto text = flag_text(value);
  const bool is_list = takes_list(*option);
  if (is_list && value.is_array() && value.empty()) {
    key == "after" ? options.after.clear() : options.labels.clear();
    return {};
  }
  const bool is_switch =
      option->type.kind == ValueKind::kBoolean && !option->is(&TaskOptions::latest);
  if (!text || (value.is_array() && !is_list) || value.is_boolean() != is_switch)
    return invalid("\"" + key + "\" must be " +
                   (is_switch ? "true or false" : value_name_of(*option)));
  const Status set = set_task_option(options, *option, *text);
  return set.ok() ? set : invalid("\"" + key + "\": " + set.message());
}

template <class Value>
Json value_json(const ValueType& type, const Value& value) {
  if constexpr (std::is_same_v<Value, std::vector<TaskId>>) {
    Json ids = Json::array();
    for (const TaskId task : value) ids.push_back(to_string(task));
    return ids;
  } else if constexpr (std::is_integral_v<Value> || requires { value.empty(); }) {
    return value;
  } else {
    return scalar_text(type, to_scalar(value));
  }
}

// Explains why a line is not a JSON object, with hints for common mistakes.
std::string why_no_object(std::string_view line) {
  std::string wanted = "expected an object with \"payload\" or \"payload_base64\"";
  if (line.empty()) return wanted;
  if (line.find('\0') != std::string_view::npos)
    return "contains zero bytes, like UTF-16 without a byte order mark: save it as UTF-8";
  if (!is_utf8(line)) return "not UTF-8: save it as UTF-8";
  const std::size_t begin = std::min(line.find_first_not_of(" \t"), line.size() - 1);
  const std::size_t end = line.find_last_not_of(" \t") + 1;
  if (line[begin] == '[' || line[begin] == ']')
    return wanted + ", not a JSON array: `jq -c '.[]'` prints one item per line";
  if (line.find('\r') != std::string_view::npos)
    return wanted + "; carriage returns do not end a line; convert them with tr '\\r' '\\n'";
  if (end > 1 && line[end - 1] == ',' && Json::accept(line.substr(0, end - 1)))
    return "a comma after the object is not allowed in JSON lines";
  try {
    const Json value = Json::parse(line);
    return wanted + ", not a " + value.type_name();
  } catch (const Json::out_of_range&) {
    return "a number is too large: put it in quotes";
  } catch (const Json::parse_error& error) {
    // Skip the start of "[json.exception.parse_error.101] parse error at line 1, column 5: ...".
    const std::string_view text = error.what();
    const std::size_t column = std::min(text.find("column "), text.size());
    constexpr std::size_t kWordsMax = 160;  // The message may quote a very long line.
    return wanted + "; invalid JSON: " + std::string(text.substr(column, kWordsMax));
  }
}

// Returns the value of "payload" as it is written, without white space. Writing the parsed value again
// would round large numbers. REQUIRES: the line is a valid object that has this member.
std::string written_payload(std::string_view line) {
  std::string payload;
  std::string text;  // of the outer object's current name or value
  bool is_payload = false;
  bool in_string = false;
  std::size_t depth = 0;
  for (std::size_t at = line.find('{') + 1; at < line.size(); ++at) {
    const char c = line[at];
    if (in_string) {
      text += c;
      if (c == '\\') text += line[++at];
      in_string = c != '"';
    } else if (depth == 0 && c == ':') {
      is_payload = Json::parse(std::string_view(text)) == "payload";
      text.clear();
    } else if (depth == 0 && (c == ',' || c == '}')) {
      if (is_payload) payload = text;
      if (c == '}') break;
      text.clear();
    } else if (c > ' ') {
      text += c;
      in_string = c == '"';
      if (c == '{' || c == '[') ++depth;
      if (c == '}' || c == ']') --depth;
    }
  }
  return payload;
}

}  // namespace

Result<Json> object_of_line(std::string_view line) {
  Json object = Json::parse(line, nullptr, false);
  if (!object.is_object()) return invalid(why_no_object(line));
  const auto payload = object.find("payload");
  if (payload != object.end() && payload->is_structured()) *payload = written_payload(line);
  return object;
}

Result<std::string> take_payload(Json& object) {
  Json bytes = Json::object();
  for (const std::string key : {"payload", "payload_base64"}) {
    if (!object.contains(key)) continue;
    bytes[key] = std::move(object[key]);
    object.erase(key);
  }
  return take_bytes(bytes, "payload");
}

std::string flag_of(const TaskOption& option) {
  std::string text = "--" + std::string(option.key);
  std::ranges::replace(text, '_', '-');
  return text;
}

std::string value_name_of(const TaskOption& option) {
  const ValueType& type = option.type;
  if (option.is(&TaskOptions::latest)) return "KEY";
  if (type.kind == ValueKind::kCount)
    return std::to_string(type.min) + "-" + std::to_string(type.max);
  return type.kind == ValueKind::kBoolean ? "" : form_text(type);
}

bool takes_list(const TaskOption& option) {
  return option.type.kind == ValueKind::kTasks || option.type.kind == ValueKind::kLabels;
}

Status set_task_option(TaskOptions& options, const TaskOption& option, std::string_view text) {
  if (option.is(&TaskOptions::latest) || option.is(&TaskOptions::order_key))
    return set_order_key(options, text, option.is(&TaskOptions::latest));
  // "+10m" becomes a delay, so that the manager's clock measures it.
  if (option.is(&TaskOptions::not_before) && text.starts_with('+'))
    return set_task_option(options, kTaskOptionOf<&TaskOptions::delay>, text.substr(1));
  BATON_RETURN_IF_ERROR(option.with_value(
      options, [&](auto& value) { return parse_into(option.type, text, value); }));
  // Either start in a JSON line replaces the start that a flag gave.
  if (option.is(&TaskOptions::delay)) options.not_before = WallTime();
  if (option.is(&TaskOptions::not_before)) options.delay = Millis(0);
  return {};
}

Json task_options_json(const TaskOptions& options) {
  Json json{{"priority", options.priority}};
  for (const TaskOption& option : kTaskOptions) {
    if (option.key.empty() || !option.is_set_in(options)) continue;
    json[std::string(option.key)] = option.with_value(
        options, [&](const auto& value) { return value_json(option.type, value); });
  }
  return json;
}

Status check_task_options(const TaskOptions& options) {
  BATON_RETURN_IF_ERROR(validate_task_options(options));
  if (options.fair_weight != 0 && options.fair_key.empty())
    return invalid("fair_weight requires a fair_key");
  return {};
}

Result<SourceTask> task_of_json(std::string_view line, const TaskOptions& defaults) {
  BATON_ASSIGN_OR_RETURN(Json object, object_of_line(line));
  BATON_ASSIGN_OR_RETURN(std::string payload, take_payload(object));
  if (object.contains("delay") && object.contains("at")) {
    return invalid("\"delay\" and \"at\" exclude each other");
  }
  auto options = std::make_shared<TaskOptions>(defaults);
  for (const auto& [key, value] : object.items()) {
    BATON_RETURN_IF_ERROR(set_from_json(*options, key, value));
  }
  BATON_RETURN_IF_ERROR(check_task_options(*options));
  return SourceTask{std::move(payload), std::move(options)};
}

}  // namespace baton::commands
