// Subjects, which are words with dots between them, and the patterns that choose among them.
//
// In a pattern, the word * stands for one word and # for any number. A match takes one step for each
// word of the subject, whatever the pattern is.
#pragma once

#include <bitset>
#include <cstddef>
#include <functional>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/limits.h"
#include "common/base/status.h"

namespace baton {

// Returns invalid_argument unless the subject is empty, or at most 200 bytes of UTF-8 whose words are
// not empty and have no space, control character, * or #.
Status validate_subject(std::string_view subject);

// One pattern, of any bytes. Its words may be empty, as those of an AMQP routing key.
class WordPattern {
 public:
  // REQUIRES: the text has at most 255 bytes.
  explicit WordPattern(std::string_view text);

  [[nodiscard]] bool matches(std::string_view subject) const;

 private:
  // Bit i stands for the place before the pattern's word i.
  using Places = std::bitset<257>;

  std::map<std::string, Places, std::less<>> words_;
  Places one_;   // *
  Places many_;  // #, of which no two follow each other
  std::size_t end_ = 0;
};

class SubjectFilter {
 public:
  static constexpr std::size_t kPatternsMax = 16;

  // Fails with invalid_argument.
  static Result<SubjectFilter> parse(std::span<const std::string> patterns);

  // Returns true if one of the patterns matches, or there is none. An empty subject has no words.
  [[nodiscard]] bool matches(std::string_view subject) const;
  [[nodiscard]] std::size_t size() const { return patterns_.size(); }

 private:
  std::vector<WordPattern> patterns_;
};

}  // namespace baton
