#include "agent/host/shell_traps.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

namespace baton::agent {
namespace {

constexpr std::string_view kBetweenWords = " \t\r\n;&|()<>";
constexpr std::string_view kBeforeCommand[] = {"builtin", "command", "do", "else", "if", "then"};

bool is_request_signal(std::string_view word) { return word == "USR1" || word == "SIGUSR1"; }

// Removes and returns the text up to `end`, which stays.
std::string_view take_before(std::string_view& rest, std::string_view end) {
  const std::string_view taken = rest.substr(0, rest.find(end));
  rest.remove_prefix(taken.size());
  return taken;
}

void skip_any(std::string_view& rest, std::string_view characters) {
  rest.remove_prefix(std::min(rest.find_first_not_of(characters), rest.size()));
}

// Removes a word, and returns it without its quotes. `open` is the quote that it begins in, or 0, and
// `braces` counts the open ${. Both outlast the call, since a $( between double quotes interrupts it.
std::string take_shell_word(std::string_view& rest, char& open, int& braces) {
  std::string word;
  for (bool has_escapes = true; !rest.empty(); rest.remove_prefix(1)) {
    const char c = rest.front();
    if (c == '\\' && (open == 0 || has_escapes) && rest.size() > 1) {
      rest.remove_prefix(1);
      word += rest.front();
    } else if (c == open) {
      open = 0;
    } else if (open == 0 && (rest.starts_with("${") || (c == '}' && braces > 0))) {
      braces += c == '}' ? -1 : 1;
      word += c;
    } else if (open == 0 && (c == '\'' || c == '"' || rest.starts_with("$'"))) {
      if (c == '$') rest.remove_prefix(1);
      open = rest.front();
      has_escapes = c != '\'';
    } else if (open == 0
                   ? (braces == 0 || c == '\n') && kBetweenWords.find(c) != std::string_view::npos
                   : open == '"' && rest.starts_with("$(")) {
      break;
    } else {
      word += c;
    }
  }
  return word;
}

// `rest` begins with the line feed before the document, and then with the one after it.
void skip_here_document(std::string_view& rest, std::string_view last_line) {
  while (!rest.empty()) {
    skip_any(rest, "\n\t");
    if (take_before(rest, "\n") == last_line) return;
  }
}

bool declares_trap(std::string_view comment) {
  constexpr std::string_view kStart = "# trap ";
  comment = comment.substr(0, comment.find_last_not_of(" \t\r") + 1);
  return comment.starts_with(kStart) && is_request_signal(comment.substr(kStart.size()));
}

class TrapSearch {
 public:
  explicit TrapSearch(std::string_view script) : rest_(script) {}

  bool run() {
    while (!rest_.empty() && !found_) {
      if (command_.open != 0 && rest_.starts_with("$(")) {
        rest_.remove_prefix(1);
        read_separator();
      } else if (command_.open != 0 || !read_syntax()) {
        read_word();
      }
    }
    return found_;
  }

 private:
  struct Command {
    std::vector<std::string> words;  // The first two.
    char open = 0;
    int braces = 0;
    bool before_arithmetic = false;  // In which << is a shift.
  };

  [[nodiscard]] bool in_arithmetic() const {
    return !interrupted_.empty() && interrupted_.back().before_arithmetic;
  }

  // Returns false if a word comes next.
  bool read_syntax() {
    if (rest_.starts_with('#')) {
      found_ = declares_trap(take_before(rest_, "\n"));
    } else if (rest_.starts_with("<<<")) {
      rest_.remove_prefix(3);
    } else if (rest_.starts_with("<<") && !in_arithmetic()) {
      skip_any(rest_, "<- \t");
      documents_.push_back(take_shell_word(rest_, command_.open, command_.braces));
    } else if (rest_.starts_with("\\\n")) {
      rest_.remove_prefix(2);
    } else if (rest_.starts_with('\n') && !documents_.empty()) {
      for (const std::string& last : std::exchange(documents_, {})) skip_here_document(rest_, last);
    } else if (rest_.starts_with("{ ") || kBetweenWords.find(rest_.front()) != std::string::npos) {
      read_separator();
    } else {
      return false;
    }
    return true;
  }

  void read_separator() {
    const char c = rest_.front();
    rest_.remove_prefix(1);
    if (c == ' ' || c == '\t') return;
    if (c == '(') {
      command_.before_arithmetic = in_arithmetic() || rest_.starts_with('(');
      interrupted_.push_back(std::move(command_));
    }
    command_ = {};
    if (c != ')' || interrupted_.empty()) return;
    if (interrupted_.back().open != 0) command_ = std::move(interrupted_.back());
    interrupted_.pop_back();
  }

  void read_word() {
    std::vector<std::string>& words = command_.words;
    std::string word = take_shell_word(rest_, command_.open, command_.braces);
    if (words.size() == 2) {
      found_ =
          interrupted_.empty() && words[0] == "trap" && words[1] != "-" && is_request_signal(word);
    } else if (!words.empty() || std::ranges::count(kBeforeCommand, word) == 0) {
      words.push_back(std::move(word));
    }
  }

  std::string_view rest_;
  bool found_ = false;
  Command command_;
  std::vector<Command> interrupted_;    // One for each open parenthesis.
  std::vector<std::string> documents_;  // The last lines of those that begin after this line.
};

}  // namespace

bool traps_request_signal(std::string_view script) { return TrapSearch(script).run(); }

}  // namespace baton::agent
