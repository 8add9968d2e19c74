// Migrations: decides which running task goes to which agent, and moves the claim.
//
// A migration has two steps. First the holder is asked, by an operator or by the ledger, and keeps
// its claim. When it has saved a checkpoint and stopped the work, it hands the task over: one command
// ends its claim and grants the next. `slot` is the task's row.
#pragma once

#include <cstdint>

#include "center/core/tables/work.h"
#include "center/core/tasks/task_facts.h"

namespace baton::center {

// Carries out kMigrate or kMigrateNow. A refusal says why, and changes nothing.
Status act_migrate(Work& work, const TaskFacts& facts, const ActOn& command);

// Ends the claim and grants the task to the target of its migration, or else to another agent with
// room. If there is none, the task waits like any other.
void hand_over(Work& work, std::uint32_t slot);

// Asks an overloaded or draining agent for some of its tasks. The cost does not depend on the number
// of agents. REQUIRES: the agent is online.
void relieve_agent(Work& work, std::uint32_t agent);

// Withdraws the requests of relieve_agent().
void withdraw_relief(Work& work, const Session& holder);

}  // namespace baton::center
