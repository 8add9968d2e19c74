#include "common/base/text/subject_pattern.h"

#include <algorithm>

#include "common/base/text/utf8.h"
#include "common/base/text/visible.h"

namespace baton {
namespace {

// Calls `visit` with each word while it returns true. Returns false if it has not.
template <class Visit>
bool all_words(std::string_view text, Visit visit) {
  for (std::size_t at = 0; !text.empty() && at <= text.size();) {
    const std::size_t dot = std::min(text.find('.', at), text.size());
    if (!visit(text.substr(at, dot - at))) return false;
    at = dot + 1;
  }
  return true;
}

Status check_words(std::string_view text, bool is_pattern) {
  const auto refuse = [&](const char* why) {
    return Status(ErrorCode::kInvalidArgument, (is_pattern ? "the pattern '" : "the subject '") +
                                                   visible(utf8_cut(text, 80)) + "' " + why);
  };
  const auto is_printable = [](unsigned char byte) { return byte > ' ' && byte < 0x7f; };
  const auto is_plain = [is_pattern](std::string_view word) {
    return word.find_first_of("*#") == std::string_view::npos || (is_pattern && word.size() == 1);
  };
  if (text.size() > kTaskTextBytesMax) return refuse("is over 200 bytes");
  if (!is_utf8(text)) return refuse("is not UTF-8");
  if (!std::ranges::all_of(text, is_printable) && visible(text).find(' ') != std::string::npos)
    return refuse("has a space or a control character");
  if (is_pattern && text.empty()) return refuse("is empty; # matches every subject");
  if (!all_words(text, [](std::string_view word) { return !word.empty(); }))
    return refuse("has an empty word: a dot stands between two words");
  if (all_words(text, is_plain)) return {};
  return refuse(is_pattern ? "has * or # within a word: each stands for whole words"
                           : "has * or #, which only patterns may have");
}

}  // namespace

Status validate_subject(std::string_view subject) { return check_words(subject, false); }

Result<SubjectFilter> SubjectFilter::parse(std::span<const std::string> patterns) {
  if (patterns.size() > kPatternsMax)
    return Status(ErrorCode::kInvalidArgument, "there may be 16 patterns at most");
  SubjectFilter filter;
  for (const std::string& text : patterns) {
    BATON_RETURN_IF_ERROR(check_words(text, true));
    filter.patterns_.emplace_back(text);
  }
  return filter;
}

bool SubjectFilter::matches(std::string_view subject) const {
  return patterns_.empty() || std::ranges::any_of(patterns_, [subject](const WordPattern& pattern) {
           return pattern.matches(subject);
         });
}

WordPattern::WordPattern(std::string_view text) {
  all_words(text, [this](std::string_view word) {
    if (word == "#" && end_ > 0 && many_[end_ - 1]) return true;
    (word == "#" ? many_ : word == "*" ? one_ : words_[std::string(word)]).set(end_++);
    return true;
  });
}

// It follows all ways through the pattern at once.
bool WordPattern::matches(std::string_view subject) const {
  const auto past_many = [this](const Places& places) { return places | (places & many_) << 1; };
  Places reached = past_many(Places(1));
  all_words(subject, [&](std::string_view word) {
    const auto same = words_.find(word);
    const Places fitting = same == words_.end() ? one_ : one_ | same->second;
    reached = past_many((reached & fitting) << 1 | (reached & many_));
    return reached.any();
  });
  return reached[end_];
}

}  // namespace baton
