// The variables that an agent passes on to its tasks. The rest of its environment may hold secrets.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "common/base/status.h"

namespace baton::agent {

using Variables = std::map<std::string, std::string>;

// Returns the allowed variables of this process, and `extra`: NAME=VALUE, or NAME to pass ours on.
// Always has PATH. Returns invalid_argument if a name is malformed, unset or the agent's to set.
Result<Variables> task_environment(const std::vector<std::string>& extra);

}  // namespace baton::agent
