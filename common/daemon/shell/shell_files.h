// Writes a program's manual pages and completion scripts to files, for `cmake --install`.
#pragma once

#include <string>

#include "common/base/status.h"
#include "common/daemon/shell/manual_page.h"

namespace CLI {
class App;
}  // namespace CLI

namespace baton {

// Writes the files under `folder` in the layout of /usr/share, creating folders as needed. Returns
// unavailable at the first failure and leaves earlier files in place.
Status write_shell_files(const CLI::App& app, const ManualFacts& facts, const std::string& folder);

// Returns the version for ManualFacts.
std::string version_of_build();

// Adds the hidden flag --shell-files DIR to the top-level `app`. The flag writes the files and ends
// parsing with success. Copies `facts`.
void add_shell_files_flag(CLI::App& app, const ManualFacts& facts);

}  // namespace baton
