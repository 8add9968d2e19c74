#include "common/base/field_match.h"

#include <string>
#include <utility>

#include "common/base/limits.h"
#include "common/base/text/json_reader.h"
#include "common/base/text/plain_text.h"

namespace baton::client {

Result<FieldMatch> parse_field_match(std::string_view text) {
  if (!text.contains('='))
    return not_a(text, "condition", "write FIELD=VALUE, such as customer=4711");
  FieldMatch match{std::string(trimmed(take_until(text, '='))), {}};
  if (text.starts_with('=')) text.remove_prefix(1);
  JsonReader json(text);
  if (json.peek() != '"' || !json.read_string(match.value) || !json.expect_end())
    match.value = trimmed(text);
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
