// The checkers for agents, migrations and logs.
//
// Agents also write the history and the LifeBook, where a hand-over counts as a release. So the
// other checkers cover their tokens, completions, checkpoints and held tasks.
#pragma once

#include <vector>

#include "common/history/checkers.h"
#include "tests/sim/life/agent_book.h"
#include "tests/sim/life/life_tasks.h"

namespace baton::check {

// Runs the checkers A1 to A8, which docs/internals/simulation.md lists.
std::vector<Violation> check_agents(const AgentBook& book, const LifeTasks& tasks);

}  // namespace baton::check
