#include "common/base/field_match.h"

#include <string>
#include <utility>

#include "common/base/limits.h"
#include "common/base/text/json_reader.h"
#include "common/base/text/plain_text.h"

namespace baton::client {
namespace {

// Removes the blanks and byte order marks that come with copied text.
std::string_view without_blanks(std::string_view text) {
  for (std::size_t size = 0; std::exchange(size, text.size()) != text.size();) {
    text = trimmed(text);
    for (const std::string_view blank : {"\xef\xbb\xbf", "\xc2\xa0"}) {
      if (text.starts_with(blank)) text.remove_prefix(blank.size());
      if (text.ends_with(blank)) text.remove_suffix(blank.size());
    }
  }
  return text;
}

// Returns the content of a text in one pair of straight or typographic quotes, and any other text as it is.
std::string unquoted(std::string_view text) {
  text = without_blanks(text);
  JsonReader json(text);
  if (std::string content; json.peek() == '"' && json.read_string(content) && json.expect_end())
    return content;
  using Quotes = std::pair<std::string_view, std::string_view>;
  for (const auto& [open, close] :
       {Quotes("'", "'"), Quotes("“", "”"), Quotes("‘", "’"), Quotes("„", "“")}) {
    if (!text.starts_with(open)) continue;
    const std::string_view rest = text.substr(open.size());
    if (rest.ends_with(close) && rest.find(close) == rest.size() - close.size())
      return std::string(rest.substr(0, rest.size() - close.size()));
  }
  return std::string(text);
}

}  // namespace

Result<FieldMatch> parse_field_match(std::string_view typed) {
  const std::string whole = unquoted(typed);
  std::string_view text = whole;
  if (!text.contains('='))
    return not_a(text, "condition", "write FIELD=VALUE, such as customer=4711");
  FieldMatch match{unquoted(take_until(text, '=')), {}};
  match.value = unquoted(text.substr(text.starts_with('=') ? 1 : 0));
  BATON_RETURN_IF_ERROR(validate_field_matches({match}));
  return match;
}

Status validate_field_matches(const std::vector<FieldMatch>& matches) {
  const auto invalid = [](std::string why) {
    return Status(ErrorCode::kInvalidArgument, std::move(why));
  };
  if (matches.size() > kFieldMatchesMax) return invalid("a search takes at most 8 conditions");
  for (const auto& [path, value] : matches) {
    if (path.empty() || path.size() > kTaskTextBytesMax)
      return invalid("the name of a field must have 1 to 200 bytes");
    if (!is_utf8(path) || !is_utf8(value)) return invalid("a condition must be UTF-8 text");
    if (std::string_view("!<>~").contains(path.back()))
      return invalid("a search finds only equal values: write FIELD=VALUE");
    if (value.size() > kReasonBytesMax)
      return invalid("the value of " + in_quotes(path) + " has more than 1,024 bytes");
  }
  return {};
}

}  // namespace baton::client
