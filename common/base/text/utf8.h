// Strict UTF-8 handling: overlong forms, surrogates and values above U+10FFFF are invalid.
#pragma once

#include <cstddef>
#include <string_view>

namespace baton {

// Returns the length in bytes of the first character, or 0 if it is invalid.
// REQUIRES: `text` is not empty.
std::size_t utf8_length(std::string_view text);

bool is_utf8(std::string_view text);

// Returns the longest prefix of at most `bytes_max` bytes that does not split a character.
std::string_view utf8_cut(std::string_view text, std::size_t bytes_max);

}  // namespace baton
