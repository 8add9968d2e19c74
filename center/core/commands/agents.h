// Agents: how they come, report, are drained or overloaded, and go. `session` is a session's slot.
//
// Only attaches, heartbeats and silence decide whether an agent is online, so it can change its
// manager unnoticed.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "center/core/tables/work.h"

namespace baton::center {

// Checks the agent's part of an attach. Fails with retry_later while a live agent has the name.
Status check_agent(const Tables& tables, const AttachSession& command);
// Makes the session the agent of its name, or lets the agent leave.
// REQUIRES: check_agent() has passed, and the session is attached.
void attach_agent(Work& work, std::uint32_t session, const AttachSession& command);

// Records a heartbeat. REQUIRES: the session has an agent.
AgentOrders hear_agent(Work& work, std::uint32_t session, const std::optional<AgentLoad>& load);
// See Ledger::idle_agent() and Tick::heard.
std::optional<IdleAgent> find_idle_agent(const Tables& tables, const SessionHeartbeat& heartbeat);
void hear_idle_agents(Work& work, const std::vector<std::uint64_t>& serials);

SimpleOutcome apply_set_agent(Work& work, const SetAgent& command);

// Returns the lease time at which expire_agents() has work.
std::optional<std::int64_t> next_agent_deadline(const Tables& tables);
// Frees reserved slots, takes silent agents offline and forgets old ones, within the budget.
void expire_agents(Work& work);

}  // namespace baton::center
