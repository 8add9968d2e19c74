// Reads a shell script to learn whether the shell that runs it sets a trap on SIGUSR1.
#pragma once

#include <string_view>

namespace baton::agent {

// Returns true if the script has such a `trap` command, or the comment "# trap USR1". Quotes, parentheses
// and here-documents are passed over, since what they hold is for another shell, if for any.
bool traps_request_signal(std::string_view script);

}  // namespace baton::agent
