// Generates manual pages in roff from the parser's definitions.
//
// There is one page for the program, one per top-level verb (baton-produce), and one per noun with
// all its verbs (baton-task).
#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "common/daemon/shell/command_shape.h"

namespace baton {

// The content that cannot be derived from the parser.
struct ManualFacts {
  int section = 1;
  std::string version;
  // Pairs of exit code and meaning.
  std::vector<std::pair<std::string, std::string>> exit_codes;
  // Pairs of variable and meaning. A page lists only the variables that it mentions.
  std::vector<std::pair<std::string, std::string>> environment;
  // Such as "baton-center(8)". The program's own pages are added automatically.
  std::vector<std::string> see_also;
};

struct ManualPage {
  std::string name;  // "baton-produce.1"
  std::string text;
};

std::vector<ManualPage> manual_pages(const CommandShape& program, const ManualFacts& facts);

// Escapes `text` for roff, so that characters such as '-' stay ASCII and can be copied into a
// shell.
std::string roff(std::string_view text);

}  // namespace baton
