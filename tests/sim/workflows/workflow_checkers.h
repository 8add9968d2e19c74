// The checkers W1 to W6 of docs/internals/simulation.md. They use no code of the ledger.
#pragma once

#include "tests/sim/cluster/sim_world.h"
#include "tests/sim/workflows/workflow_book.h"

namespace baton::sim {

// Fails the run for each broken promise, and counts the rare events. REQUIRES: book.has_whole_feed.
void check_workflows(const WorkflowBook& book, SimWorld& world);

}  // namespace baton::sim
