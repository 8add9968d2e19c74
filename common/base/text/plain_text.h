// Small operations on text that parsers and messages share.
#pragma once

#include <algorithm>
#include <charconv>
#include <optional>
#include <string>
#include <string_view>

#include "common/base/status.h"
#include "common/base/text/utf8.h"

namespace baton {

// Changes only the letters A to Z.
inline std::string lower_case(std::string_view text) {
  std::string lower(text);
  for (char& c : lower) {
    if (c >= 'A' && c <= 'Z') c = static_cast<char>(c - 'A' + 'a');
  }
  return lower;
}

inline std::string_view trimmed(std::string_view text) {
  const auto blank = [](char c) { return c == ' ' || c == '\t' || c == '\r' || c == '\n'; };
  while (!text.empty() && blank(text.front())) text.remove_prefix(1);
  while (!text.empty() && blank(text.back())) text.remove_suffix(1);
  return text;
}

// Removes and returns the text before the first `separator`. The separator is removed too.
inline std::string_view take_until(std::string_view& text, char separator) {
  const std::string_view taken = text.substr(0, text.find(separator));
  text.remove_prefix(std::min(taken.size() + 1, text.size()));
  return taken;
}

// Returns nothing unless the whole text is a decimal number that fits in T.
template <class T>
std::optional<T> parse_integer(std::string_view text) {
  T number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc() || end != text.data() + text.size()) return std::nullopt;
  return number;
}

template <class Words>
std::string joined(const Words& words, std::string_view separator) {
  std::string text;
  for (const auto& word : words) text.append(text.empty() ? "" : separator).append(word);
  return text;
}

// Quotes a user's text for a message, and shortens it if it is long.
inline std::string in_quotes(std::string_view text) {
  const std::string_view shown = utf8_cut(text, 80);
  return "'" + std::string(shown) + (shown.size() < text.size() ? "...'" : "'");
}

// Returns invalid_argument with "'TEXT' is not a EXPECTED: CAUSE". The cause may be empty.
inline Status not_a(std::string_view text, std::string_view expected, std::string_view cause) {
  std::string message = in_quotes(text).append(" is not a ").append(expected);
  if (!cause.empty()) message.append(": ").append(cause);
  return {ErrorCode::kInvalidArgument, message};
}

}  // namespace baton
