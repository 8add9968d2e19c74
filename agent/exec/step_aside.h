// Detaches a forked helper, so that it survives whatever kills the process it watches.
#pragma once

#include <string>
#include <vector>

namespace baton::exec {

// Starts a new session, blocks all signals, redirects the standard streams to /dev/null and closes
// all descriptors except `files`, which are renumbered and made close-on-exec. Renames the process
// to `name` (at most 15 bytes) and `title`, so that a pkill of the main program misses it.
// REQUIRES: this process is a fork with a single thread.
void step_aside(const std::string& name, const std::string& title, std::vector<int>& files);

}  // namespace baton::exec
