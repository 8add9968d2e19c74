#include "client/admin/reason_groups.h"

#include <algorithm>
#include <array>
#include <functional>

#include "common/base/limits.h"
#include "common/base/text/utf8.h"

namespace baton::client {
namespace {

constexpr std::string_view kDigits = "0123456789";
constexpr std::string_view kHexDigits = "0123456789abcdefABCDEFx";
constexpr std::string_view kJoiners = ".,:-";
constexpr std::string_view kReplacement = "\xef\xbf\xbd";  // U+FFFD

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
    const std::size_t end = at + count_leading(text.substr(at), kHexDigits);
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
    } else if (character != 0 && !reason.starts_with(kReplacement)) {
      pattern += reason.substr(0, length);
    } else if (!pattern.ends_with(kReplacement)) {
      // JSON shows invalid bytes as U+FFFD, and a caller must be able to name a reason as shown.
      pattern += kReplacement;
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
        pattern.substr(0, std::min(pattern.find('#'), pattern.find(kReplacement)));
    if (part.size() > longest.size()) longest = part;
    pattern.remove_prefix(part.size());
    if (!pattern.empty()) pattern.remove_prefix(utf8_length(pattern));
  }
  return std::string(longest.size() <= kReasonBytesMax ? longest : "");
}

void ReasonGroups::add(const TaskInfo& task, std::string key) {
  const auto [place, is_new] = places_.try_emplace({task.queue, std::move(key)}, groups_.size());
  if (is_new) groups_.push_back({task.queue, task.reason, task.task});
  Group& group = groups_[place->second];
  ++group.count;
  group.varies = group.varies || group.reason != task.reason;
}

std::vector<ReasonGroups::Group> ReasonGroups::largest(std::size_t count) const {
  std::multimap<std::uint64_t, const Group*, std::greater<>> by_size;
  for (const Group& group : groups_) by_size.emplace(group.count, &group);
  std::vector<Group> groups;
  for (auto at = by_size.begin(); at != by_size.end() && groups.size() < count; ++at)
    groups.push_back(*at->second);
  return groups;
}

}  // namespace baton::client
