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

// Removes a word, and returns it without its quotes.
std::string take_shell_word(std::string_view& rest) {
  std::string word;
  for (char open = 0; !rest.empty(); rest.remove_prefix(1)) {
    const char c = rest.front();
    if (c == '\\' && open != '\'' && rest.size() > 1) {
      rest.remove_prefix(1);
      word += rest.front();
    } else if (c == open) {
      open = 0;
    } else if (open == 0 && (c == '\'' || c == '"')) {
      open = c;
    } else if (open == 0 && kBetweenWords.find(c) != std::string_view::npos) {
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

}  // namespace

bool traps_request_signal(std::string_view script) {
  std::vector<std::string> command;    // Its first two words.
  std::vector<std::string> documents;  // The last lines of those that begin after this line.
  while (!script.empty()) {
    if (script.starts_with('#')) {
      if (declares_trap(take_before(script, "\n"))) return true;
    } else if (script.starts_with("((")) {  // Arithmetic, in which << is a shift.
      take_before(script, ")");
    } else if (script.starts_with("<<<")) {
      script.remove_prefix(3);
    } else if (script.starts_with("<<")) {
      skip_any(script, "<- \t");
      documents.push_back(take_shell_word(script));
    } else if (script.starts_with("\\\n")) {
      script.remove_prefix(2);
    } else if (script.starts_with('\n') && !documents.empty()) {
      for (const std::string& last : std::exchange(documents, {})) skip_here_document(script, last);
    } else if (kBetweenWords.find(script.front()) != std::string_view::npos) {
      if (script.front() != ' ' && script.front() != '\t') command.clear();
      script.remove_prefix(1);
    } else if (script.starts_with("{ ")) {  // Also after `function NAME`.
      command.clear();
      script.remove_prefix(2);
    } else if (std::string word = take_shell_word(script); command.size() == 2) {
      if (command[0] == "trap" && command[1] != "-" && is_request_signal(word)) return true;
    } else if (!command.empty() || std::ranges::count(kBeforeCommand, word) == 0) {
      command.push_back(std::move(word));
    }
  }
  return false;
}

}  // namespace baton::agent
