// TaskMatcher decides whether a task fulfils the conditions of a search. It is pure.
//
// A condition holds if the payload is JSON and has a field whose path ends with the condition's, and
// whose value or an item of whose list is equal. Lists do not show in paths. It also holds if the task
// has a header of that name, in any case, with such a value.
//
// Any payload takes time in proportion to its size, and no stack.
#pragma once

#include <bitset>
#include <cstddef>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/field_match.h"

namespace baton::manager {

// Converts the field `where` of a message.
std::vector<client::FieldMatch> conditions_in(const auto& where) {
  std::vector<client::FieldMatch> matches;
  matches.reserve(static_cast<std::size_t>(where.size()));
  for (const auto& match : where) matches.push_back({match.path(), match.value()});
  return matches;
}

class TaskMatcher {
 public:
  // One bit for each condition, which is set if that holds.
  using Met = std::bitset<client::kFieldMatchesMax>;

  // REQUIRES: validate_field_matches() accepts them.
  explicit TaskMatcher(const std::vector<client::FieldMatch>& matches);

  // `headers` is the task's option of that name.
  [[nodiscard]] Met met_by_headers(std::string_view headers) const;
  // Returns true if the payload meets all conditions that are not `met` yet.
  [[nodiscard]] bool matches(std::string_view payload, Met met = {}) const;

 private:
  struct Condition {
    std::string path;
    std::string text;     // The content of an equal string.
    std::string literal;  // An equal number in its shortest form, or true, false or null.
    // Without an escape, a payload that meets the condition contains both of these.
    std::string name_needle;
    std::string value_needle;

    [[nodiscard]] bool is_at(std::string_view field) const;
    [[nodiscard]] bool equals(std::string_view scalar, bool is_string) const;
  };

  // Returns no bit unless all of `json` is valid.
  static Met met_by_json(std::string_view json, std::span<const Condition> conditions);

  std::vector<Condition> conditions_;
};

}  // namespace baton::manager
