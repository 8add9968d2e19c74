// Formats the pieces of a task's log, for people and as JSON.
#pragma once

#include <string>
#include <string_view>

#include "common/base/log_values.h"
#include "programs/baton/kit/payload_json.h"

namespace baton::commands {

// Turns what a program wrote into text that cannot control a terminal.
//
// Colour sequences are kept or dropped; other complete CSI sequences are dropped. A carriage return
// ends the line. Other ASCII controls except tab become ^X. The remaining controls and invalid
// UTF-8 become U+FFFD.
class HarmlessText {
 public:
  explicit HarmlessText(bool colours) : colours_(colours) {}

  void add(std::string_view text, std::string& out);
  // Switches colours off and ends an unfinished line.
  void end_line(std::string& out);

 private:
  void add_character(std::string_view character, std::string& out);

  const bool colours_;
  bool coloured_ = false;
  bool in_line_ = false;
  bool after_return_ = false;  // A carriage return has just ended a line.
};

// Returns the text as harmless lines that begin with "  | ", so that they cannot be taken for ours.
std::string quoted_lines(std::string_view text);

// Returns a sentence about a piece without text.
std::string missing_text(const LogPiece& piece);
Json log_piece_json(const LogPiece& piece);

}  // namespace baton::commands
