#include "common/base/text/visible.h"

#include <algorithm>
#include <cstddef>

#include "common/base/text/utf8.h"

namespace baton {
namespace {

char32_t code_point(std::string_view character) {
  const auto first = static_cast<unsigned char>(character.front());
  char32_t point = character.size() == 1 ? first : first & (0x7fU >> character.size());
  for (const char byte : character.substr(1))
    point = point << 6 | (static_cast<unsigned char>(byte) & 0x3fU);
  return point;
}

}  // namespace

bool is_control(std::string_view character) {
  const char32_t point = code_point(character);
  if (point < 0xa0) return point < 0x20 || point >= 0x7f;
  return point == 0x61c || point == 0x200e || point == 0x200f ||
         (point >= 0x2028 && point <= 0x202e) || (point >= 0x2066 && point <= 0x2069);
}

std::string visible(std::string_view text) {
  std::string line;
  while (!text.empty()) {
    const std::size_t length = utf8_length(text);
    const std::string_view character = length == 0 ? kReplacementCharacter : text.substr(0, length);
    line += is_control(character) ? " " : character;
    text.remove_prefix(std::max<std::size_t>(length, 1));
  }
  return line;
}

std::string json_escape(std::string_view character) {
  constexpr std::string_view kHexDigits = "0123456789abcdef";
  const char32_t point = code_point(character);
  std::string escape = "\\u";
  for (int shift = 12; shift >= 0; shift -= 4) escape += kHexDigits[point >> shift & 15];
  return escape;
}

}  // namespace baton
