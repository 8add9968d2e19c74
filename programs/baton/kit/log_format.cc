#include "programs/baton/kit/log_format.h"

#include <algorithm>
#include <utility>

#include "common/base/text/plain_text.h"
#include "common/base/text/utf8.h"
#include "common/base/text/visible.h"

namespace baton::commands {
namespace {

// Returns the CSI sequence with which `text` begins, or nothing.
std::string_view leading_sequence(std::string_view text) {
  if (!text.starts_with("\x1b[")) return {};
  std::size_t at = 2;
  while (at < text.size() && text[at] >= ' ' && text[at] <= '?') ++at;
  const bool complete = at < text.size() && text[at] >= '@' && text[at] <= '~';
  return text.substr(0, complete ? at + 1 : 0);
}

bool sets_colour(std::string_view sequence) {
  return sequence.substr(sequence.find_first_not_of("0123456789;:", 2)) == "m";
}

}  // namespace

void HarmlessText::add(std::string_view text, std::string& out) {
  while (!text.empty()) {
    if (const std::string_view sequence = leading_sequence(text); !sequence.empty()) {
      if (colours_ && sets_colour(sequence)) {
        out += sequence;
        coloured_ = true;
      }
      text.remove_prefix(sequence.size());
      continue;
    }
    const std::size_t length = utf8_length(text);
    const std::string_view character = text.substr(0, length);
    const bool replaced = length == 0 || (length > 1 && is_control(character));
    add_character(replaced ? kReplacementCharacter : character, out);
    text.remove_prefix(std::max<std::size_t>(length, 1));
  }
}

void HarmlessText::add_character(std::string_view character, std::string& out) {
  const auto first = static_cast<unsigned char>(character.front());
  if (first == '\r' && !in_line_) return;
  const bool line_was_ended = std::exchange(after_return_, first == '\r');
  in_line_ = first != '\r' && first != '\n';
  if (!in_line_) {
    if (!line_was_ended) out += '\n';
  } else if ((first < ' ' && first != '\t') || first == 0x7f) {
    out += {'^', static_cast<char>(first ^ 0x40)};
  } else {
    out += character;
  }
}

void HarmlessText::end_line(std::string& out) {
  if (std::exchange(coloured_, false)) out += "\x1b[0m";
  if (std::exchange(in_line_, false)) out += '\n';
  after_return_ = false;
}

std::string quoted_lines(std::string_view text) {
  HarmlessText harmless(false);
  std::string plain;
  harmless.add(text, plain);
  harmless.end_line(plain);
  std::string lines;
  for (std::string_view rest = plain; !rest.empty();)
    lines.append("  | ").append(take_until(rest, '\n')).append("\n");
  return lines;
}

std::string missing_text(const LogPiece& piece) {
  const std::string bytes = std::to_string(piece.length) + (piece.length == 1 ? " byte" : " bytes");
  if (piece.kind == LogPiece::Kind::kOmitted) return bytes + " omitted";
  if (piece.manager.empty()) return bytes + " unavailable";
  return bytes + " unavailable: manager " + piece.manager + " is down or cannot read them";
}

Json log_piece_json(const LogPiece& piece) {
  Json json = Json::object();
  if (piece.attempt != 0) json["attempt"] = piece.attempt;
  if (piece.has_text()) {
    json["stream"] = piece.kind == LogPiece::Kind::kStdout ? "stdout" : "stderr";
    put_bytes(json, "text", piece.text);
  } else if (piece.kind == LogPiece::Kind::kOmitted) {
    json["omitted_bytes"] = piece.length;
  } else {
    json["unavailable_bytes"] = piece.length;
    json["manager"] = piece.manager;
  }
  return json;
}

}  // namespace baton::commands
