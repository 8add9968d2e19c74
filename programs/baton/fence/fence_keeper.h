// The fence keeper: a small process that holds a fence until this process ends, even if the program
// that it execs closes all inherited descriptors.
#pragma once

#include "common/base/status.h"
#include "programs/baton/fence/fence_file.h"

namespace baton::commands {

// Returns once the keeper holds the fence, or unavailable if it cannot be started. The keeper is
// not a child of this process, shares none of its streams, and exits by itself.
Status start_fence_keeper(const FenceFile& fence);

}  // namespace baton::commands
