#include "programs/baton/produce/task_option_text.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <utility>
#include <vector>

#include "common/base/labels.h"
#include "common/base/text/duration_text.h"
#include "common/base/text/suggest.h"
#include "common/base/text/time_text.h"
#include "common/base/text/utf8.h"
#include "programs/baton/kit/json_numbers.h"
#include "programs/baton/kit/payload_json.h"

namespace baton::commands {
namespace {

Status invalid(std::string text) { return {ErrorCode::kInvalidArgument, std::move(text)}; }

// Parses a whole number between `min` and `max`.
template <class T>
Status set_number(T& to, std::string_view text, T min, T max) {
  T value{};
  const auto [stopped, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  if (error != std::errc() || stopped != text.data() + text.size() || value < min || value > max) {
    return invalid("'" + std::string(text) + "' is not a number from " + std::to_string(min) +
                   " to " + std::to_string(max));
  }
  to = value;
  return {};
}

Status set_duration(Millis& to, std::string_view text) {
  BATON_ASSIGN_OR_RETURN(const Millis duration, parse_duration(text));
  if (duration > kTaskSpanMax) return invalid("at most 10 years");
  to = duration;
  return {};
}

Status set_delay(TaskOptions& options, std::string_view text) {
  BATON_RETURN_IF_ERROR(set_duration(options.delay, text));
  options.not_before = WallTime();
  return {};
}

// "+10m" becomes a delay, so that the manager's clock measures it.
Status set_at(TaskOptions& options, std::string_view text) {
  if (text.starts_with('+')) return set_delay(options, text.substr(1));
  BATON_ASSIGN_OR_RETURN(const WallTime time, parse_rfc3339(text));
  if (time.ms <= 0 || time > kNotBeforeMax) return invalid("the year is outside 1970 to 2200");
  options.not_before = time;
  options.delay = Millis(0);
  return {};
}

Status set_text(std::string& to, std::string_view text) {
  if (text.empty()) return invalid("must not be empty");
  if (text.size() > kTaskTextBytesMax) return invalid("at most 200 bytes");
  to = text;
  return {};
}

Status set_task(TaskId& to, std::string_view text) {
  BATON_ASSIGN_OR_RETURN(to, parse_task_id(text));
  return {};
}

Status set_after(TaskOptions& options, std::string_view text) {
  if (text.empty()) return invalid("expected 1 to 16 tasks");
  std::vector<TaskId> tasks;
  while (!text.empty()) {
    const std::size_t comma = std::min(text.find(','), text.size());
    BATON_ASSIGN_OR_RETURN(const TaskId task, parse_task_id(text.substr(0, comma)));
    tasks.push_back(task);
    text.remove_prefix(std::min(comma + 1, text.size()));
  }
  if (tasks.size() > kAfterMax) return invalid("expected 1 to 16 tasks");
  options.after = std::move(tasks);
  return {};
}

Status set_labels(TaskOptions& options, std::string_view text) {
  constexpr std::string_view kWhiteSpace = " \t\n\v\f\r";
  std::vector<std::string> labels;
  for (std::size_t begin = 0; begin <= text.size();) {
    const std::size_t comma = std::min(text.find(',', begin), text.size());
    std::string& label = labels.emplace_back(text.substr(begin, comma - begin));
    label.erase(label.find_last_not_of(kWhiteSpace) + 1);
    label.erase(0, label.find_first_not_of(kWhiteSpace));
    begin = comma + 1;
  }
  BATON_RETURN_IF_ERROR(validate_labels(labels, kTaskLabelsMax));
  options.labels = std::move(labels);
  return {};
}

Status set_on_failed(TaskOptions& options, std::string_view text) {
  if (text == "fail") {
    options.on_failed = FailurePolicy::kFail;
  } else if (text == "ignore") {
    options.on_failed = FailurePolicy::kIgnore;
  } else if (text == "wait") {
    options.on_failed = FailurePolicy::kWait;
  } else {
    return invalid("'" + std::string(text) + "' is not one of fail, ignore, wait");
  }
  return {};
}

Status set_token(TaskOptions& options, std::string_view text) {
  std::uint64_t token = 0;
  BATON_RETURN_IF_ERROR(set_number(token, text, std::uint64_t{1}, ~std::uint64_t{0}));
  options.parent_token = Token(token);
  return {};
}

// `latest` and `order_key` both name the ordering key.
Status set_order_key(TaskOptions& options, std::string_view text, bool latest) {
  if (options.latest != latest && !options.order_key.empty() && options.order_key != text)
    return invalid("latest is the task's ordering key, so it excludes another order_key");
  BATON_RETURN_IF_ERROR(set_text(options.order_key, text));
  options.latest = options.latest || latest;
  return {};
}

Status set_boolean(bool& to, std::string_view text) {
  if (text != "true" && text != "false") return invalid("expected true or false");
  to = text == "true";
  return {};
}

constexpr std::array kSpecs = {
    TaskOptionSpec{"priority", "1-10", "higher runs first (default 5)",
                   [](TaskOptions& o, std::string_view text) {
                     return set_number(o.priority, text, kPriorityMin, kPriorityMax);
                   }},
    TaskOptionSpec{"delay", "DURATION", "make the task ready this long after it is produced",
                   set_delay},
    TaskOptionSpec{"at", "TIME|+DURATION",
                   "make the task ready at this time: 2026-12-24T18:00:00Z, or +10m", set_at},
    TaskOptionSpec{
        "ttl", "DURATION", "cancel the task if it is not claimed within this time (time to live)",
        [](TaskOptions& o, std::string_view text) { return set_duration(o.time_to_live, text); }},
    TaskOptionSpec{
        "wait_timeout", "DURATION", "the task is dead after being ready this long without a claim",
        [](TaskOptions& o, std::string_view text) { return set_duration(o.wait_timeout, text); }},
    TaskOptionSpec{"attempt_timeout", "DURATION", "time limit of one attempt",
                   [](TaskOptions& o, std::string_view text) {
                     return set_duration(o.attempt_timeout, text);
                   }},
    TaskOptionSpec{
        "total_timeout", "DURATION", "the task is dead if unfinished after this long",
        [](TaskOptions& o, std::string_view text) { return set_duration(o.total_timeout, text); }},
    TaskOptionSpec{"max_attempts", "1-1000", "the task is dead after this many failures",
                   [](TaskOptions& o, std::string_view text) {
                     return set_number(o.max_attempts, text, 1U, kMaxAttemptsMax);
                   }},
    TaskOptionSpec{"max_expiries", "1-1000",
                   "the task is dead after this many interrupted attempts, such as expired leases",
                   [](TaskOptions& o, std::string_view text) {
                     return set_number(o.max_expiries, text, 1U, kMaxAttemptsMax);
                   }},
    TaskOptionSpec{"max_total_attempts", "1-1000",
                   "the task is dead after this many attempts, failed or interrupted",
                   [](TaskOptions& o, std::string_view text) {
                     return set_number(o.max_total_attempts, text, 1U, kMaxAttemptsMax);
                   }},
    TaskOptionSpec{
        "backoff_min", "DURATION", "the wait after the first failure, instead of the queue's",
        [](TaskOptions& o, std::string_view text) { return set_duration(o.backoff_min, text); }},
    TaskOptionSpec{
        "backoff_max", "DURATION", "the longest wait after a failure, instead of the queue's",
        [](TaskOptions& o, std::string_view text) { return set_duration(o.backoff_max, text); }},
    TaskOptionSpec{"key", "TEXT", "idempotency key: repeating it creates no second task",
                   [](TaskOptions& o, std::string_view text) { return set_text(o.key, text); }},
    TaskOptionSpec{"order_key", "TEXT",
                   "tasks with the same ordering key run one at a time, in order",
                   [](TaskOptions& o, std::string_view text) {
                     return set_order_key(o, text, /*latest=*/false);
                   }},
    TaskOptionSpec{
        "latest", "KEY",
        "an ordering key that also cancels the key's earlier task, unless that has begun",
        [](TaskOptions& o, std::string_view text) {
          return set_order_key(o, text, /*latest=*/true);
        }},
    TaskOptionSpec{
        "max_delay", "DURATION",
        "with --latest: end the delay at most this long after the first replaced task",
        [](TaskOptions& o, std::string_view text) { return set_duration(o.max_delay, text); }},
    TaskOptionSpec{
        "fair_key", "TEXT", "fairness key, such as a tenant or user; keys share the queue fairly",
        [](TaskOptions& o, std::string_view text) { return set_text(o.fair_key, text); }},
    TaskOptionSpec{"fair_weight", "1-100", "share of this fairness key relative to the others",
                   [](TaskOptions& o, std::string_view text) {
                     return set_number(o.fair_weight, text, 1U, kWeightMax);
                   }},
    TaskOptionSpec{
        "type", "TEXT",
        "the kind of task; it is passed to the worker, and selects the agents that can run it",
        [](TaskOptions& o, std::string_view text) { return set_text(o.type, text); }},
    TaskOptionSpec{"name", "TEXT", "a human-readable name for the task",
                   [](TaskOptions& o, std::string_view text) { return set_text(o.name, text); }},
    TaskOptionSpec{"label", "LABEL[,LABEL...]",
                   "only an agent with all these labels gets the task, such as gpu or zone=eu",
                   set_labels},
    TaskOptionSpec{"after", "ID[,ID...]", "run after these tasks have finished; at most 16",
                   set_after},
    TaskOptionSpec{"on_failed", "fail|ignore|wait",
                   "what this task does if one of its --after tasks or children fails",
                   set_on_failed},
    TaskOptionSpec{"parent", "ID", "make the task a child of this running task; requires --token",
                   [](TaskOptions& o, std::string_view text) { return set_task(o.parent, text); }},
    TaskOptionSpec{"token", "N", "the token of the parent's claim", set_token},
    TaskOptionSpec{
        "with_completion", "",
        "hide the task until the parent's claim is acked or suspended; otherwise drop it",
        [](TaskOptions& o, std::string_view text) { return set_boolean(o.with_completion, text); }},
    TaskOptionSpec{
        "awaited", "",
        "keep this child's outcome for its parent, which does not fail if the child does",
        [](TaskOptions& o, std::string_view text) { return set_boolean(o.awaited, text); }},
};

// ---- JSON -------------------------------------------------------------------------------------

const TaskOptionSpec* find_spec(std::string_view name) {
  if (name == "labels") name = "label";  // as `task show` and REST call it
  const auto* found = std::ranges::find(kSpecs, name, &TaskOptionSpec::name);
  return found == kSpecs.end() ? nullptr : found;
}

Status unknown_key(const std::string& key) {
  std::vector<std::string> known{"payload", "payload_base64"};
  for (const TaskOptionSpec& spec : kSpecs) known.emplace_back(spec.name);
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
  const TaskOptionSpec* spec = find_spec(key);
  if (spec == nullptr) return unknown_key(key);
  if (value.is_null()) return {};
  const auto text = flag_text(value);
  const bool is_list = spec->takes_list();
  if (is_list && value.is_array() && value.empty()) {
    key == "after" ? options.after.clear() : options.labels.clear();
    return {};
  }
  if (!text || (value.is_array() && !is_list) || (value.is_boolean() != spec->value.empty())) {
    return invalid("\"" + key + "\" must be " +
                   (spec->value.empty() ? "true or false" : std::string(spec->value)));
  }
  const Status set = spec->set(options, *text);
  return set.ok() ? set : invalid("\"" + key + "\": " + set.message());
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

std::string TaskOptionSpec::flag() const {
  std::string text = "--" + std::string(name);
  std::ranges::replace(text, '_', '-');
  return text;
}

std::span<const TaskOptionSpec> task_option_specs() { return kSpecs; }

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
