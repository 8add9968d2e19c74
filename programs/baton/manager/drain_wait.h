// `baton manager drain --wait`: follows a drain, and says how far it is or what it waits for.
#pragma once

#include <string>

#include "programs/baton/kit/query.h"

namespace baton::commands {

// Finishes the query when the manager is drained. Fails it if the drain is cancelled or the manager is
// removed, but not while the cluster is unreachable.
void wait_until_drained(Query& query, const std::string& name);

}  // namespace baton::commands
