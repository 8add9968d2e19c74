// Keeps text that others wrote from acting on a terminal.
//
// A control is a character that can move the cursor, begin an escape sequence, end a line or reorder
// it: C0, DEL, C1, the line and paragraph separators, and the bidirectional controls.
#pragma once

#include <string>
#include <string_view>

namespace baton {

inline constexpr std::string_view kReplacementCharacter = "\xef\xbf\xbd";  // U+FFFD

// REQUIRES: `character` is one valid UTF-8 character.
bool is_control(std::string_view character);

// Returns one line, with a blank for each control and U+FFFD for each byte that is not UTF-8.
std::string visible(std::string_view text);

// Returns the character's JSON escape, such as \u202e. REQUIRES: it is below U+10000.
std::string json_escape(std::string_view character);

}  // namespace baton
