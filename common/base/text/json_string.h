// Writes text as a JSON string.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace baton {

// Appends `text` as a JSON string. Invalid UTF-8 becomes U+FFFD.
void append_json_string(std::string& out, std::string_view text);
// Appends one ASCII character of a JSON string, escaped if it must be.
void append_json_ascii(std::string& out, char c);
// The length of the valid UTF-8 at the start of `text` that needs no escape.
std::size_t unescaped_length(std::string_view text);

}  // namespace baton
