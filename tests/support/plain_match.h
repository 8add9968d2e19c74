// The obvious way to match a subject against patterns, as an oracle for SubjectFilter.
#pragma once

#include <algorithm>
#include <cstddef>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace baton::testing {

inline std::vector<std::string_view> dotted_words(std::string_view text) {
  std::vector<std::string_view> words;
  for (std::size_t at = 0; !text.empty() && at <= text.size(); at += words.back().size() + 1)
    words.push_back(text.substr(at, text.find('.', at) - at));
  return words;
}

inline bool plain_match(std::span<const std::string> patterns, std::string_view subject) {
  const std::vector<std::string_view> words = dotted_words(subject);
  const auto matches = [&words](const std::string& pattern) {
    std::vector<bool> fits(words.size() + 1);  // whether the parts so far match so many words
    fits[0] = true;
    for (const std::string_view part : dotted_words(pattern)) {
      std::vector<bool> next(fits.size());
      next[0] = part == "#" && fits[0];
      for (std::size_t n = 1; n < fits.size(); ++n) {
        next[n] = part == "#" ? fits[n] || next[n - 1]
                              : fits[n - 1] && (part == "*" || part == words[n - 1]);
      }
      fits = next;
    }
    return static_cast<bool>(fits.back());
  };
  return patterns.empty() || std::ranges::any_of(patterns, matches);
}

}  // namespace baton::testing
