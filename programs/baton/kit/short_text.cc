#include "programs/baton/kit/short_text.h"

#include <algorithm>
#include <array>
#include <utility>

#include "common/base/text/utf8.h"
#include "common/base/text/visible.h"

namespace baton::commands {
namespace {

std::string_view take_character(std::string_view& text) {
  const std::string_view character = text.substr(0, std::max<std::size_t>(utf8_length(text), 1));
  text.remove_prefix(character.size());
  return character;
}

// UTF-8 sorts like the code points. wcwidth() would depend on the locale.
std::size_t character_columns(std::string_view character) {
  if (character.size() < 3) return 1;
  const bool is_wide = (character >= "\u2e80" && character <= "\ud7a3") ||
                       (character >= "\uff01" && character <= "\uff60") || character.size() == 4;
  return is_wide ? 2 : 1;
}

}  // namespace

std::size_t text_columns(std::string_view text) {
  std::size_t columns = 0;
  while (!text.empty()) columns += character_columns(take_character(text));
  return columns;
}

std::string fitted(std::string_view text, std::size_t columns) {
  std::string whole = visible(text);
  if (text_columns(whole) <= columns) return whole;
  std::string kept;
  const bool is_call = whole.ends_with(')');
  std::size_t used = is_call ? 2 : 1;
  for (std::string_view rest = whole; !rest.empty();) {
    const std::string_view character = take_character(rest);
    used += character_columns(character);
    if (used > columns) break;
    kept += character;
  }
  return kept + (is_call && kept.contains('(') ? "…)" : "…");
}

std::string rounded(Millis duration) {
  constexpr std::array<std::pair<std::int64_t, const char*>, 4> kUnits{
      {{86'400'000, "d"}, {3'600'000, "h"}, {60'000, "m"}, {1000, "s"}}};
  for (const auto& [unit, name] : kUnits) {
    if (duration.count() < unit) continue;
    const std::int64_t tenths = duration.count() / (unit / 10);
    const bool is_whole = tenths >= 100 || tenths % 10 == 0;
    return std::to_string(tenths / 10) + (is_whole ? "" : "." + std::to_string(tenths % 10)) + name;
  }
  return std::to_string(duration.count()) + "ms";
}

std::string ago(WallTime time, WallTime now) {
  if (time.ms == 0) return "";
  const Millis age(now.ms - time.ms);
  return age < std::chrono::seconds(1) ? "now" : rounded(age) + " ago";
}

std::string counted(std::uint64_t count, std::string_view noun) {
  return std::to_string(count).append(" ").append(noun).append(count == 1 ? "" : "s");
}

}  // namespace baton::commands
