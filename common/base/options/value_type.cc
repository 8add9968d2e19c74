#include "common/base/options/value_type.h"

#include <algorithm>
#include <array>

#include "common/base/ids.h"
#include "common/base/text/duration_text.h"
#include "common/base/text/plain_text.h"
#include "common/base/text/time_text.h"

namespace baton {
namespace {

Status malformed_value(std::string_view text, const std::string& problem) {
  return {ErrorCode::kInvalidArgument, "'" + std::string(text) + "' " + problem};
}

template <class T>
Result<std::uint64_t> scalar_of(const Result<T>& parsed) {
  if (!parsed.ok()) return parsed.status();
  return to_scalar(parsed.value());
}

Result<std::uint64_t> parse_boolean(std::string_view text) {
  constexpr std::array<std::string_view, 4> kTrue = {"true", "yes", "on", "1"};
  constexpr std::array<std::string_view, 4> kFalse = {"false", "no", "off", "0"};
  if (std::ranges::count(kTrue, text) > 0) return to_scalar(true);
  if (std::ranges::count(kFalse, text) > 0) return to_scalar(false);
  return malformed_value(text, "is neither true nor false");
}

Result<std::uint64_t> parse_choice(const ValueType& type, std::string_view text) {
  const auto found = std::ranges::find(type.words, text);
  if (found == type.words.end())
    return malformed_value(text, "is not one of " + joined(type.words, ", "));
  return type.min + static_cast<std::uint64_t>(found - type.words.begin());
}

Result<std::uint64_t> parse_whole_number(std::string_view text) {
  if (const auto number = parse_integer<std::uint64_t>(text)) return *number;
  return malformed_value(text, "is not a whole number, or is too large");
}

// Formats one end of a range for people: "1,000", "16 MiB", "12 h".
std::string bound_text(ValueKind kind, std::uint64_t number) {
  constexpr std::uint64_t kSecond = 1000;
  constexpr std::uint64_t kHour = 3600 * kSecond;
  constexpr std::uint64_t kMebibyte = std::uint64_t{1} << 20;
  if (number == 0) return "0";
  if (kind == ValueKind::kDuration) {
    if (number == to_scalar(kTaskSpanMax)) return "10 years";
    if (number % kHour == 0) return std::to_string(number / kHour) + " h";
    if (number % kSecond == 0) return std::to_string(number / kSecond) + " s";
    return std::to_string(number) + " ms";
  }
  if (kind == ValueKind::kSize && number % kMebibyte == 0)
    return std::to_string(number / kMebibyte) + " MiB";
  std::string digits = std::to_string(number);
  for (std::size_t end = digits.size(); end > 3; end -= 3) digits.insert(end - 3, ",");
  return digits;
}

}  // namespace

Result<std::uint64_t> parse_scalar(const ValueType& type, std::string_view text) {
  if (type.kind == ValueKind::kBoolean) return parse_boolean(text);
  if (type.kind == ValueKind::kSize) return parse_bytes(text);
  if (type.kind == ValueKind::kDuration) return scalar_of(parse_duration(text));
  if (type.kind == ValueKind::kTime) return scalar_of(parse_rfc3339(text));
  if (type.kind == ValueKind::kChoice) return parse_choice(type, text);
  if (type.kind == ValueKind::kTask) return scalar_of(parse_task_id(text));
  return parse_whole_number(text);
}

std::string scalar_text(const ValueType& type, std::uint64_t number) {
  if (type.kind == ValueKind::kBoolean) return number != 0 ? "true" : "false";
  if (type.kind == ValueKind::kDuration) return to_text(from_scalar<Millis>(number));
  if (type.kind == ValueKind::kSize && number != 0) return bytes_text(number);
  if (type.kind == ValueKind::kTime && number != 0)
    return rfc3339(from_scalar<WallTime>(number).ms);
  if (type.kind == ValueKind::kChoice && type.admits(number))
    return std::string(type.words[number - type.min]);
  return std::to_string(number);
}

std::string form_text(const ValueType& type) {
  // In the order of ValueKind. A choice lists its words instead.
  constexpr std::array kForms = {"true|false",     "N",    "SIZE",       "DURATION",
                                 "TIME|+DURATION", "",     "ID",         "N",
                                 "TEXT",           "TEXT", "ID[,ID...]", "LABEL[,LABEL...]"};
  if (type.kind == ValueKind::kChoice) return joined(type.words, "|");
  return kForms.at(static_cast<std::size_t>(type.kind));
}

std::string range_text(const ValueType& type) {
  if (type.kind == ValueKind::kChoice) return joined(type.words, ", ");
  if (type.kind == ValueKind::kTime) return "the years 1970 to 2200";
  return bound_text(type.kind, type.min) + " to " + bound_text(type.kind, type.max);
}

Status check_range(std::string_view name, const ValueType& type, std::uint64_t number) {
  if (type.admits(number)) return {};
  return {ErrorCode::kInvalidArgument, std::string(name) + " is outside " + range_text(type)};
}

}  // namespace baton
