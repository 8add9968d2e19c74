// Purges a queue, and waits for the end of the purge, which the center carries out in steps.
#pragma once

#include <string>

#include "programs/baton/kit/query.h"

namespace baton::commands {

// Prints the number of tasks, and finishes the query when they are cancelled or its timeout has
// passed. The exit code is 0 in both cases, because a purge that has begun cannot fail.
void purge_and_wait(Query& query, const std::string& name);

}  // namespace baton::commands
