#include "common/base/messages.h"

#include <algorithm>
#include <cstddef>
#include <cstdio>
#include <string>

#include "common/base/text/visible.h"

namespace baton {

void print_message(std::string_view line) { std::fputs((visible(line) + "\n").c_str(), stderr); }

void print_message_lines(std::string_view lines) {
  while (!lines.empty()) {
    const std::size_t length = std::min(lines.find('\n'), lines.size());
    print_message(lines.substr(0, length));
    lines.remove_prefix(std::min(length + 1, lines.size()));
  }
}

void print_question(std::string_view question) {
  std::fputs((visible(question) + " ").c_str(), stderr);
}

void draw_line(std::string_view line) { std::fputs(("\r\033[K" + visible(line)).c_str(), stderr); }

}  // namespace baton
