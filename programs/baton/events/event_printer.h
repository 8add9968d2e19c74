// Prints or follows the cluster's event feed.
#pragma once

#include "client/events.h"
#include "programs/baton/kit/runtime.h"

namespace baton::commands {

// Returns the exit code.
int print_events(Runtime& runtime, client::EventOptions options, bool follow);

}  // namespace baton::commands
