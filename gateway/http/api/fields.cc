#include "gateway/http/api/fields.h"

#include <algorithm>
#include <charconv>
#include <cmath>

#include "common/base/limits.h"
#include "common/base/text/base64.h"
#include "common/base/text/duration_text.h"
#include "common/base/text/json_reader.h"
#include "common/base/text/plain_text.h"
#include "common/base/text/suggest.h"
#include "common/base/text/time_text.h"
#include "common/base/text/utf8.h"
#include "gateway/http/problem.h"

namespace baton::http {
namespace {

std::optional<std::uint64_t> whole_number(std::string_view text) {
  text = trimmed(text);
  if (text.ends_with(".0")) text.remove_suffix(2);  // some languages have only floats
  return parse_integer<std::uint64_t>(text);
}

// Parses a JSON number between 0 and `max`.
std::optional<double> real_number(std::string_view text, double max) {
  text = trimmed(text);
  double value = 0;
  const auto [end, error] = std::from_chars(text.begin(), text.end(), value);
  const bool fits = error == std::errc() && end == text.end() && value >= 0 && value <= max;
  return fits ? std::optional(value) : std::nullopt;
}

// "task_name" and "TaskName" both mean "taskname".
std::string spelled_plainly(std::string_view name) {
  std::string plain = lower_case(name.substr(0, 64));
  std::erase_if(plain, [](char c) { return c == '_' || c == '-'; });
  return plain;
}

// Maps the names used by the command line and by other queues to our field names.
std::string in_our_words(const std::string& plain) {
  if (plain == "retries" || plain == "maxretries" || plain == "attempts") return "retrycount";
  if (plain == "key" || plain == "idempotencykey") return "requestid";
  return plain == "data" || plain == "body" ? "payload" : plain;
}

}  // namespace

std::optional<std::uint64_t> parse_typed_count(std::string_view text) {
  if (const auto exact = whole_number(text)) return exact;
  const auto real = real_number(text, 1e15);  // a double has all whole numbers up to here
  if (!real || *real > std::floor(*real)) return std::nullopt;
  return static_cast<std::uint64_t>(*real);
}

Result<Millis> parse_typed_duration(std::string_view text) {
  if (trimmed(text).size() > kTaskTextBytesMax) return wrong("it is too long for a duration");
  const auto seconds = real_number(text, 1e12);
  if (!seconds) {
    Result<Millis> duration = parse_duration(text);
    // Released versions of this API read a capital M as minutes, except at the end.
    if (!duration.ok() && !trimmed(text).ends_with('M')) {
      Result<Millis> as_minutes = parse_duration(lower_case(text));
      if (as_minutes.ok()) return as_minutes;
    }
    if (duration.ok()) return duration;
    return Status(ErrorCode::kInvalidArgument,
                  duration.status().message() + "; a number without a unit is seconds");
  }
  // Never round down to 0, which means "none".
  return Millis(std::max(std::llround(*seconds * 1000), *seconds > 0 ? 1LL : 0LL));
}

Result<std::uint64_t> parse_typed_size(std::string_view text) {
  const auto count = parse_typed_count(text);
  return count ? Result(*count) : parse_bytes(text);
}

Result<WallTime> parse_typed_time(std::string_view text) {
  std::string time(trimmed(text));
  // In a query, a "+" that was not escaped arrives as a space.
  const std::size_t space = time.find_last_of(" \t");
  const bool follows_clock = space != std::string::npos && space > time.find(':');
  if (follows_clock && (time[space + 1] == '0' || time[space + 1] == '1')) time[space] = '+';
  return parse_rfc3339(time);
}

Result<Token> parse_token(std::string_view text) {
  const Token token(whole_number(text).value_or(0));
  return token ? Result(token) : wrong(in_quotes(text) + " is not a token");
}

Field* Fields::find(Name name, bool as_list) {
  known_.at(known_count_++) = name;
  Field* found = nullptr;
  for (Field& field : fields_) {
    if (field.name != name) continue;
    if (found != nullptr) judge(name, wrong("it is given twice"));
    if (field.listed && !as_list) judge(name, wrong("it is given twice, or as a list"));
    field.asked = true;
    found = &field;
  }
  return found != nullptr && found->json && found->text == "null" ? nullptr : found;
}

std::optional<std::string> Fields::text(Name name) {
  Field* field = find(name);
  if (field == nullptr) return std::nullopt;
  if (field->json && (field->text.starts_with('{') || field->text.starts_with('[')))
    judge(name, wrong("expected a single value, not an object or a list"));
  return std::move(field->text);
}

std::optional<std::string> Fields::word(Name name) {
  auto value = text(name);
  if (!value) return value;
  if (value->empty()) judge(name, wrong("it is empty: give a value, or leave it out"));
  // Otherwise different keys would become one.
  const auto lossy = [&](const Field& field) { return field.replaced && field.name == name; };
  if (std::ranges::any_of(fields_, lossy)) judge(name, wrong("it has half of a surrogate pair"));
  return value;
}

std::optional<std::string> Fields::bytes(Name name, Name base64_name) {
  Field* plain = find(name);
  auto encoded = text(base64_name);
  if (plain != nullptr && encoded)
    judge(name, wrong("give either this field or " + std::string(base64_name) + ", not both"));
  if (plain != nullptr) return std::move(plain->text);
  if (!encoded) return std::nullopt;
  std::erase_if(*encoded, [](char c) { return c == '\n' || c == '\r'; });  // as base64(1) wraps it
  return judged(base64_name, decode_base64(*encoded));
}

std::optional<std::uint32_t> Fields::number(Name name, std::uint32_t min, std::uint32_t max) {
  const auto value = long_number(name, min, max);
  return value ? std::optional(static_cast<std::uint32_t>(*value)) : std::nullopt;
}

std::optional<std::uint64_t> Fields::long_number(Name name, std::uint64_t min, std::uint64_t max) {
  const auto given = word(name);
  if (!given) return std::nullopt;
  const auto value = parse_typed_count(*given);
  if (value && *value >= min && *value <= max) return value;
  judge(name, wrong(in_quotes(*given) + " is not a whole number from " + std::to_string(min) +
                    " to " + std::to_string(max)));
  return std::nullopt;
}

std::optional<std::uint32_t> Fields::rounded(Name name, std::uint32_t max) {
  const auto given = word(name);
  if (!given) return std::nullopt;
  if (const auto value = real_number(*given, max)) return static_cast<std::uint32_t>(*value);
  judge(name, wrong(in_quotes(*given) + " is not a number from 0 to " + std::to_string(max)));
  return std::nullopt;
}

std::optional<bool> Fields::flag(Name name) {
  const auto given = text(name);
  if (!given) return std::nullopt;
  const std::string value = lower_case(trimmed(*given));
  if (value == "true" || value == "1" || value == "yes") return true;
  if (value != "false" && value != "0" && value != "no")
    judge(name, wrong(in_quotes(*given) + " is neither true nor false"));
  return false;
}

std::optional<Millis> Fields::duration(Name name, Millis max) {
  const auto given = word(name);
  const auto value = given ? judged(name, parse_typed_duration(*given)) : std::nullopt;
  if (value && *value > max)
    judge(name, wrong(in_quotes(*given) + " is more than " + to_text(max)));
  return value;
}

std::optional<WallTime> Fields::time(Name name) {
  const auto given = word(name);
  return given ? judged(name, parse_typed_time(*given)) : std::nullopt;
}

std::optional<std::size_t> Fields::choice(Name name, std::span<const std::string_view> words) {
  const auto given = word(name);
  if (!given) return std::nullopt;
  const auto found = std::ranges::find(words, lower_case(trimmed(*given)));
  if (found != words.end()) return static_cast<std::size_t>(found - words.begin());
  judge(name, wrong(in_quotes(*given) + " is not one of " + joined(words, ", ")));
  return std::nullopt;
}

std::vector<std::string> Fields::list(Name name, std::size_t max) {
  std::vector<std::string> items;
  Field* field = find(name, /*as_list=*/true);
  if (field == nullptr) return items;
  if (field->text.empty()) judge(name, wrong("it is empty: give a value, or leave it out"));
  if (field->text.find("\"\"") != std::string::npos) judge(name, wrong("an item is empty"));
  // Items are ids and words, so they contain no brackets or quotes.
  std::erase_if(field->text, [](char c) { return c == '[' || c == ']' || c == '"'; });
  std::string_view rest = field->text;
  while (!rest.empty() && items.size() < max) items.emplace_back(trimmed(take_until(rest, ',')));
  if (!rest.empty()) judge(name, wrong("it has more than " + std::to_string(max) + " items"));
  return items;
}

std::vector<std::string> Fields::texts(Name name, std::size_t max) {
  std::vector<std::string> items;
  const Field* field = find(name);
  if (field == nullptr) return items;
  JsonReader json(field->text);
  bool is_valid = json.take('[');
  while (is_valid && (items.empty() ? json.peek() != ']' : json.take(','))) {
    is_valid = items.size() < max && json.read_string(items.emplace_back()) &&
               items.back().size() <= kTaskTextBytesMax;
  }
  require(is_valid && json.take(']') && json.expect_end(),
          std::string(name) + " must be a JSON list of up to " + std::to_string(max) +
              " strings, each of at most 200 bytes");
  return items;
}

std::optional<std::string> Fields::queue(Name name) {
  auto given = word(name);
  if (given) judge(name, validate_queue_name(*given));
  return given;
}

// Refuses a cursor that no frame could carry: it would break the connection that all callers share.
std::string Fields::cursor() {
  std::string given = text("cursor").value_or("");
  if (given.size() > kFrameMetadataBytesMax / 4 || !is_utf8(given))
    judge("cursor", wrong("it is not a cursor that a list returned"));
  return given;
}

bool Fields::came_as_json(Name name) const {
  const auto field = std::ranges::find(fields_, name, &Field::name);
  return field != fields_.end() && field->json && field->text != "null";
}

Token Fields::token() {
  const std::optional<std::string> given = word("token");
  return given ? judged("token", parse_token(*given)).value_or(Token()) : Token();
}

TaskId Fields::task(Name name) {
  const auto given = word(name);
  return given ? judged(name, parse_task_id(trimmed(*given))).value_or(TaskId()) : TaskId();
}

std::vector<TaskId> Fields::tasks(Name name, std::size_t max) {
  std::vector<TaskId> ids;
  for (const std::string& item : list(name, max))
    ids.push_back(judged(name, parse_task_id(item)).value_or(TaskId()));
  return ids;
}

void Fields::judge(Name name, const Status& status) {
  if (!status.ok() && first_error_.ok())
    first_error_ = {status.code(), std::string(name) + ": " + status.message()};
}

void Fields::require(bool condition, std::string_view sentence) {
  if (!condition && first_error_.ok()) first_error_ = wrong(std::string(sentence));
}

void Fields::withdraw(Name name, std::string_view reason) {
  if (find(name) != nullptr) judge(name, wrong(std::string(reason)));
  known_count_ -= std::ranges::remove(std::span(known_.data(), known_count_), name).size();
}

Status Fields::check() const {
  for (const Field& field : fields_) {
    if (!field.asked) return unknown(field.name);
  }
  return first_error_;
}

Status Fields::unknown(const std::string& name) const {
  const std::span known(known_.data(), known_count_);
  const std::string start = "unknown field " + in_quotes(name);
  if (known.empty()) return wrong(start + ". This request takes none");
  const std::string given = in_our_words(spelled_plainly(name));
  std::vector<std::string> plain;
  for (const Name candidate : known) plain.push_back(spelled_plainly(candidate));
  auto nearest = std::ranges::find(plain, suggest(given, plain));
  if (nearest == plain.end() && given.size() > 3) {
    nearest = std::ranges::find_if(plain, [&](const std::string& candidate) {
      return candidate.ends_with(given) || given.ends_with(candidate);
    });
  }
  const std::string guess =
      nearest == plain.end()
          ? "."
          : ": did you mean " +
                in_quotes(known[static_cast<std::size_t>(nearest - plain.begin())]) + "?";
  return wrong(start + guess + " Known: " + joined(known, ", "));
}

}  // namespace baton::http
