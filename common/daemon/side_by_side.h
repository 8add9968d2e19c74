// Runs independent jobs on several cores, for commands that compute a lot.
#pragma once

#include <functional>
#include <vector>

namespace baton {

// Starts the jobs in order, one per core but at most `at_once_max`, and returns when all have
// ended. The caller's thread takes part.
void run_side_by_side(const std::vector<std::function<void()>>& jobs, unsigned at_once_max);

}  // namespace baton
