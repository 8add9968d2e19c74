// The checkers W7 to W9 of docs/internals/simulation.md. They use no code of the ledger.
#pragma once

#include <string>

#include "tests/sim/cluster/sim_world.h"
#include "tests/sim/workflows/workflow_book.h"

namespace baton::sim {

// Fails the run for each broken promise, and counts the rare events. It skips what needs the feed
// unless book.has_whole_feed.
void check_inboxes(const WorkflowBook& book, SimWorld& world);

// Returns how the reading breaks a promise from before `reading.began`, or "". It may be that of a
// restored cluster.
std::string fault_of(const InboxReading& reading, const BookedInbox& inbox);

}  // namespace baton::sim
