// Generates shell completion scripts.
//
// The scripts complete verbs, flags, fixed choices, files, directories and programs. They never
// contact the cluster, so they stay fast when it is down.
#pragma once

#include <array>
#include <string>
#include <string_view>

#include "common/base/status.h"
#include "common/daemon/shell/command_shape.h"

namespace baton {

enum class Shell { kBash, kZsh, kFish };
inline constexpr std::array<Shell, 3> kShells{Shell::kBash, Shell::kZsh, Shell::kFish};

std::string_view to_string(Shell shell);  // "bash"
// Returns invalid_argument for an unknown shell.
Result<Shell> parse_shell(std::string_view text);

// Returns the script for `program`. It can be sourced or autoloaded, and does not need the
// bash-completion package.
std::string completion_script(const CommandShape& program, Shell shell);

// Returns the script's path under /usr/share, such as "zsh/site-functions/_baton".
std::string completion_path(const std::string& program, Shell shell);

}  // namespace baton
