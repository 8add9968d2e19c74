// Warns when an idempotency key matches an existing task that will not run, since the user may be
// waiting for it.
#pragma once

#include "client/admin.h"
#include "client/producer.h"
#include "common/base/loop.h"

namespace baton::commands {

// Returns false if a task in this state will run, is running or is done.
bool will_not_run(client::TaskState state);

// Prints the warning for a duplicate, and then calls `done`. It names a command only if the cluster
// would accept it now.
void warn_nothing_runs(Loop& loop, client::Admin& admin, const client::ProduceOutcome& duplicate,
                       Closure done);

}  // namespace baton::commands
