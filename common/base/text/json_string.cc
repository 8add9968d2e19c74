#include "common/base/text/json_string.h"

#include <array>
#include <cstdint>
#include <cstring>

#include "common/base/text/utf8.h"
#include "common/base/text/visible.h"

namespace baton {
namespace {

// The bytes that one U+FFFD stands for: the start of a character that was cut, or else one.
std::size_t invalid_length(std::string_view text) {
  for (std::size_t length = 3; length > 1; --length) {
    std::array<char, 4> completed = {'\x80', '\x80', '\x80', '\x80'};
    if (text.copy(completed.data(), length) == length &&
        utf8_length({completed.data(), completed.size()}) > length)
      return length;
  }
  return 1;
}

// Returns true if the eight bytes are ASCII that needs no escape. Each difference has the top bit of
// a byte set if some byte is below the number that is subtracted.
bool is_plain_word(const char* bytes) {
  constexpr std::uint64_t kEach = 0x0101'0101'0101'0101;
  std::uint64_t word = 0;
  std::memcpy(&word, bytes, sizeof word);
  const std::uint64_t controls = word - (kEach * ' ');
  const std::uint64_t quotes = (word ^ (kEach * '"')) - kEach;
  const std::uint64_t backslashes = (word ^ (kEach * '\\')) - kEach;
  return ((word | controls | quotes | backslashes) & (kEach * 0x80)) == 0;
}

}  // namespace

std::size_t unescaped_length(std::string_view text) {
  std::size_t at = 0;
  while (at + 8 <= text.size() && is_plain_word(&text[at])) at += 8;
  while (at < text.size()) {
    const auto byte = static_cast<unsigned char>(text[at]);
    if (byte < ' ' || byte == '"' || byte == '\\') break;
    const std::size_t length = byte < 0x80 ? 1 : utf8_length(text.substr(at));
    if (length == 0) break;
    at += length;
  }
  return at;
}

void append_json_ascii(std::string& out, char c) {
  constexpr std::string_view kLetters = "uuuuuuuubtnufruuuuuuuuuuuuuuuuuu";  // by control character
  constexpr std::string_view kDigits = "0123456789abcdef";
  const auto byte = static_cast<unsigned char>(c);
  if (byte >= ' ') {
    if (c == '"' || c == '\\') out += '\\';
    out += c;
    return;
  }
  const std::array<char, 6> escape = {'\\', kLetters[byte],     '0',
                                      '0',  kDigits[byte / 16], kDigits[byte % 16]};
  out.append(escape.data(), kLetters[byte] == 'u' ? escape.size() : 2);
}

void append_json_string(std::string& out, std::string_view text) {
  out += '"';
  while (!text.empty()) {
    std::size_t length = unescaped_length(text);
    if (length > 0) {
      out += text.substr(0, length);
    } else if (static_cast<unsigned char>(text.front()) < 0x80) {
      length = 1;
      append_json_ascii(out, text.front());
    } else {
      length = invalid_length(text);
      out += kReplacementCharacter;
    }
    text.remove_prefix(length);
  }
  out += '"';
}

}  // namespace baton
