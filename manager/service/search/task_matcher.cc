#include "manager/service/search/task_matcher.h"

#include <cstddef>
#include <cstdint>
#include <cstring>

#include "common/base/labels.h"
#include "common/base/text/json_reader.h"
#include "gateway/amqp/wire/fields.h"
#include "gateway/amqp/wire/json.h"
#include "gateway/amqp/wire/message.h"

namespace baton::manager {
namespace {

constexpr std::string_view kJsonByteOrderMark = "\xef\xbb\xbf";

bool has_needle(std::string_view text, std::string_view needle) {
  return needle.empty() || (!text.empty() && ::memmem(text.data(), text.size(), needle.data(),
                                                      needle.size()) != nullptr);
}

// Turns 4711.0 into 4711, and 1.50 into 1.5. Digits are never rounded, so long ids stay apart.
std::string_view without_needless_zeros(std::string_view scalar) {
  if (!scalar.contains('.') || scalar.find_first_of("eE") != std::string_view::npos) return scalar;
  scalar = scalar.substr(0, scalar.find_last_not_of('0') + 1);
  return scalar.substr(0, scalar.size() - (scalar.ends_with('.') ? 1 : 0));
}

// Returns how JSON writes the value if that is not as a string, and else "".
std::string json_literal_of(const std::string& value) {
  if (value == "True") return "true";
  if (value == "False") return "false";
  if (value == "None") return "null";
  JsonReader reader(value);
  std::string read;
  if (std::string_view("\"[{").contains(reader.peek()) || !reader.read_value(read) || read != value)
    return "";
  return std::string(without_needless_zeros(value));
}

// Calls visit(path, scalar, is_string) for each scalar. Returns false if the text is not JSON.
template <class Visit>
bool visit_scalars(std::string_view json, const Visit& visit) {
  JsonReader reader(json);
  std::string closers;
  std::string path;                       // has a dot before each key
  std::vector<std::uint32_t> path_sizes;  // outside each open object
  std::string scalar;
  while (true) {
    if (closers.ends_with('}')) {
      path.resize(path_sizes.back());
      path += '.';
      if (!reader.read_string(path) || !reader.take(':')) return false;
    }
    if (const char first = reader.peek(); first == '{' || first == '[') {
      reader.take(first);
      closers += first == '{' ? '}' : ']';
      if (first == '{') path_sizes.push_back(static_cast<std::uint32_t>(path.size()));
      if (reader.peek() != closers.back()) continue;
    } else {
      scalar.clear();
      if (!(first == '"' ? reader.read_string(scalar) : reader.read_value(scalar))) return false;
      visit(path, scalar, first == '"');
    }
    for (; !closers.empty() && reader.take(closers.back()); closers.pop_back()) {
      if (closers.back() != '}') continue;
      path.resize(path_sizes.back());
      path_sizes.pop_back();
    }
    if (closers.empty()) return reader.expect_end();
    if (!reader.take(',')) return false;
  }
}

}  // namespace

TaskMatcher::TaskMatcher(const std::vector<client::FieldMatch>& matches) {
  for (const auto& [path, value] : matches) {
    const std::string literal = json_literal_of(value);
    std::string needle = literal.empty() ? value : literal;
    if (!value.starts_with(needle)) needle.clear();  // Python's spellings can match in two ways.
    conditions_.push_back({path, value, literal, path.substr(path.rfind('.') + 1), needle});
  }
}

bool TaskMatcher::Condition::is_at(std::string_view field) const {
  return field.size() > path.size() && field.ends_with(path) &&
         field[field.size() - path.size() - 1] == '.';
}

bool TaskMatcher::Condition::equals(std::string_view scalar, bool is_string) const {
  if (!is_string) return without_needless_zeros(scalar) == literal;
  // 4711.0 finds "4711". But 1.10 does not find "1.1", which may be a version.
  return scalar == text ||
         (scalar == literal && text.contains('.') && !literal.contains('.') && !literal.empty());
}

TaskMatcher::Met TaskMatcher::met_by_json(std::string_view json,
                                          std::span<const Condition> conditions) {
  Met met;
  const auto visit = [&](std::string_view path, std::string_view scalar, bool is_string) {
    for (std::size_t i = 0; i < conditions.size(); ++i) {
      if (conditions[i].is_at(path) && conditions[i].equals(scalar, is_string)) met.set(i);
    }
  };
  return visit_scalars(json, visit) ? met : Met();
}

TaskMatcher::Met TaskMatcher::met_by_headers(std::string_view headers) const {
  Met met;
  if (headers.empty()) return met;
  for (const auto& [name, value] : amqp::named_headers(headers).fields()) {
    for (std::size_t i = 0; i < conditions_.size(); ++i) {
      const Condition& condition = conditions_[i];
      if (met[i] || !same_ignoring_case(name, condition.path)) continue;
      if (value.is_text()) {
        met[i] = condition.equals(value.bytes, /*is_string=*/true);
      } else {
        amqp::Table alone;
        alone.set(condition.path, value);
        met[i] = met_by_json(amqp::table_json(alone.bytes()), {&condition, 1}).any();
      }
    }
  }
  return met;
}

bool TaskMatcher::matches(std::string_view payload, Met met) const {
  if (met.count() == conditions_.size()) return true;
  for (std::size_t i = 0; i < conditions_.size(); ++i) {
    const Condition& condition = conditions_[i];
    if (met[i] ||
        (has_needle(payload, condition.value_needle) && has_needle(payload, condition.name_needle)))
      continue;
    if (!payload.contains('\\')) return false;
  }
  if (payload.starts_with(kJsonByteOrderMark)) payload.remove_prefix(kJsonByteOrderMark.size());
  return (met | met_by_json(payload, conditions_)).count() == conditions_.size();
}

}  // namespace baton::manager
