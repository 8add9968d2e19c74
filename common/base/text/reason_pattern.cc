#include "common/base/text/reason_pattern.h"

#include <algorithm>
#include <array>
#include <utility>

#include "common/base/limits.h"
#include "common/base/text/plain_text.h"
#include "common/base/text/utf8.h"
#include "common/base/text/visible.h"

namespace baton {
namespace {

constexpr std::string_view kDigits = "0123456789";
constexpr std::string_view kHexWordLetters = "0123456789abcdefABCDEFx";
constexpr std::string_view kJoiners = ".,:-";

bool is_one_of(std::string_view set, char c) { return set.find(c) != std::string_view::npos; }

bool is_letter_or_digit(char c) {
  return is_one_of(kDigits, c) || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
}

bool expects_code(std::string_view before) {
  constexpr std::array<std::string_view, 3> kBeforeCodes{"exit code ", "exit status ", "signal "};
  return std::ranges::any_of(kBeforeCodes, [&](auto words) { return before.ends_with(words); });
}

std::size_t count_leading(std::string_view text, std::string_view set) {
  return std::min(text.find_first_not_of(set), text.size());
}

// Returns the length of the whole words of hexadecimal digits that `text` starts with, such as
// "0x7f3a", "10.0.0.1:80" or a UUID.
std::size_t hex_words_length(std::string_view text) {
  std::size_t length = 0;
  for (std::size_t at = 0; at < text.size(); at = length + 1) {
    const std::size_t end = at + count_leading(text.substr(at), kHexWordLetters);
    if (end == at || (end < text.size() && is_letter_or_digit(text[end]))) break;
    length = end;
    if (end == text.size() || !is_one_of(kJoiners, text[end])) break;
  }
  return length;
}

// Adds a number to the pattern, taking in its sign, or a number that it is joined to.
void add_number(std::string& pattern) {
  const std::size_t size = pattern.size();
  const bool is_joined =
      size >= 2 && pattern[size - 2] == '#' && is_one_of(kJoiners, pattern.back());
  if (is_joined || pattern.ends_with(" -")) pattern.pop_back();
  if (!pattern.ends_with('#')) pattern += '#';
}

bool is_digit(char c) { return is_one_of(kDigits, c); }
bool is_upper(char c) { return c >= 'A' && c <= 'Z'; }

// A mail address, a URL, a path, or a host with its port.
bool is_address(std::string_view word) {
  const std::size_t at = word.find('@');
  const std::size_t colon = word.rfind(':');
  const bool has_port = colon != std::string_view::npos && colon + 1 < word.size() &&
                        std::ranges::all_of(word.substr(colon + 1), is_digit) &&
                        word.substr(0, colon).contains('.');
  return (at != 0 && at < word.size() - 1) || word.contains("://") || has_port ||
         (word.starts_with('/') && word.size() > 1);
}

// Such as "cus_9s6XKzkNRiz8i3" or "01ARZ3NDEKTSV4RRFFQ69G5FAV", but not "S3UploadFailedError".
bool is_id(std::string_view word) {
  constexpr std::size_t kRandomBytesMin = 12;
  const std::string_view last = word.substr(word.rfind('_') + 1);
  const bool is_random = last.size() < word.size() && last.size() >= kRandomBytesMin &&
                         std::ranges::all_of(last, is_letter_or_digit) &&
                         std::ranges::count_if(last, is_upper) >= 2;
  const auto before_letter = [](char a, char b) {
    return is_digit(a) && !is_digit(b) && is_letter_or_digit(b);
  };
  const bool is_mixed = std::ranges::count_if(word, is_digit) >= 2 &&
                        std::ranges::adjacent_find(word, before_letter) != word.end();
  const bool names_class = word.ends_with("Error") || word.ends_with("Exception");
  return !names_class && (is_random || (is_mixed && word.size() >= 6));
}

// As in "HTTP 503", "status code 404" or "404 Not Found".
bool is_http_status(std::string_view before, std::string_view word, std::string_view rest) {
  constexpr std::array<std::string_view, 5> kBefore{"code", "error", "response", "returned", "got"};
  constexpr std::array<std::string_view, 16> kPhrases{
      " Bad ",     " Unauthorized", " Payment ",     " Forbidden",     " Not ",     " Method",
      " Conflict", " Gone",         " Too ",         " Unprocessable", " Internal", " Service ",
      " Gateway ", " Client Error", " Server Error", " error response"};
  const int number = word.size() == 3 ? parse_integer<int>(word).value_or(0) : 0;
  // Few numbers are statuses in use, so "returned 250 rows" splits no group.
  if (number < 200 || number >= 600 || number % 100 > (number < 400 ? 8 : 31)) return false;
  const std::string lower = lower_case(before);
  return (lower.contains("http") && !is_address(before)) || lower.contains("status") ||
         std::ranges::contains(kBefore, lower) ||
         std::ranges::any_of(kPhrases, [&](auto phrase) { return rest.starts_with(phrase); });
}

struct ReadReason {
  std::string statuses;
  std::string plain;  // With a number in the place of each address and id.
};

ReadReason read_reason(std::string_view reason) {
  constexpr std::string_view kBetweenWords = " \t\r\n\"'`<>()[]{},;=";
  std::string statuses;
  std::string plain;
  std::string_view before;
  while (!reason.empty()) {
    std::string_view word = reason.substr(0, reason.find_first_of(kBetweenWords));
    if (word.contains("://")) word = reason.substr(0, reason.find_first_of(" \t\r\n\"'<>)"));
    word = word.substr(0, word.find_last_not_of(".:") + 1);
    if (word.empty()) {
      plain += reason.front();
      reason.remove_prefix(1);
      continue;
    }
    reason.remove_prefix(word.size());
    if (is_http_status(before, word, reason)) statuses.append(word).append(" ");
    plain += is_address(word) || is_id(word) ? "0" : word;
    before = word;
  }
  return {std::move(statuses), std::move(plain)};
}

}  // namespace

std::string reason_pattern(std::string_view reason) {
  std::string pattern;
  bool in_word = false;
  while (!reason.empty()) {
    const std::size_t digits = count_leading(reason, kDigits);
    const std::size_t words = in_word ? 0 : hex_words_length(reason);
    const std::size_t character = utf8_length(reason);
    std::size_t length = std::max({digits, words, character, std::size_t{1}});
    if (digits > 0 && expects_code(pattern)) {
      length = digits;
      pattern += reason.substr(0, length);
    } else if (reason.substr(0, length).find_first_of(kDigits) != std::string_view::npos) {
      add_number(pattern);
    } else if (character != 0 && !reason.starts_with(kReplacementCharacter)) {
      pattern += reason.substr(0, length);
    } else if (!pattern.ends_with(kReplacementCharacter)) {
      // JSON shows invalid bytes as U+FFFD, and a caller must be able to name a reason as shown.
      pattern += kReplacementCharacter;
    }
    in_word = is_letter_or_digit(reason[length - 1]);
    reason.remove_prefix(length);
  }
  return pattern;
}

std::string common_text(std::string_view pattern) {
  std::string_view longest;
  while (!pattern.empty()) {
    const std::string_view part =
        pattern.substr(0, std::min(pattern.find('#'), pattern.find(kReplacementCharacter)));
    if (part.size() > longest.size()) longest = part;
    pattern.remove_prefix(part.size());
    if (!pattern.empty()) pattern.remove_prefix(utf8_length(pattern));
  }
  return std::string(longest.size() <= kReasonBytesMax ? longest : "");
}

std::string error_pattern(std::string_view reason) {
  const ReadReason read = read_reason(reason);
  return read.statuses + reason_pattern(read.plain);
}

std::string http_statuses_in(std::string_view reason) { return read_reason(reason).statuses; }

}  // namespace baton
