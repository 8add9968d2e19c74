#include "agent/exec/last_line.h"

#include <algorithm>
#include <utility>

#include "common/base/text/utf8.h"

namespace baton::exec {
namespace {

// The ledger keeps a reason in memory for every failed task.
constexpr std::size_t kLastLineBytesMax = 256;

}  // namespace

void LastLine::add(std::string_view bytes) {
  for (const char c : bytes) {
    const auto byte = static_cast<unsigned char>(c);
    if (c == '\n' || c == '\r') {
      in_ = In::kText;
      line_ended_ = true;
    } else if (c == '\x1b') {
      in_ = In::kEscape;
    } else if (in_ == In::kEscape) {
      in_ = c == '[' || c == '(' ? In::kSequence : In::kText;
      if (c == ']' || c == 'P' || c == '_' || c == '^') in_ = In::kString;
    } else if (in_ == In::kString) {  // Such as a link's address. ESC \ or a bell ends it.
      if (c == '\a') in_ = In::kText;
    } else if (in_ == In::kSequence) {
      if (c >= '@') in_ = In::kText;
    } else if (byte > ' ' && c != '\x7f') {
      if (std::exchange(line_ended_, false)) line_.clear();
      if (line_.size() < 2 * kLastLineBytesMax) line_ += c;
    } else if (!line_ended_ && !line_.empty() && line_.size() < 2 * kLastLineBytesMax) {
      line_ += ' ';
    }
  }
}

std::string LastLine::text(const std::vector<std::string>& folders) const {
  std::string line = line_.substr(0, line_.find_last_not_of(' ') + 1);
  for (const std::string& folder : folders) {
    for (std::size_t at = 0; (at = line.find(folder + "/", at)) != std::string::npos;)
      line.erase(at, folder.size() + 1);
  }
  std::string text;
  std::string_view rest = line;
  while (!rest.empty()) {
    const std::size_t length = utf8_length(rest);
    text += length == 0 ? "\xef\xbf\xbd" : rest.substr(0, length);
    rest.remove_prefix(std::max<std::size_t>(length, 1));
  }
  if (text.size() <= kLastLineBytesMax) return text;
  return std::string(utf8_cut(text, kLastLineBytesMax - 3)) + "...";
}

}  // namespace baton::exec
