#include "center/core/commands/agents.h"

#include <algorithm>
#include <string>
#include <utility>

#include "center/core/decisions/migrations.h"
#include "center/core/tasks/migration_records.h"
#include "common/base/agent_rules.h"

namespace baton::center {
namespace {

void tell_agent_news(Work& work, const Agent& agent, AgentNews news) {
  const Session& session = work.tables.sessions[agent.session];
  work.effects.presence.push_back({Presence::Who::kAgent, agent.online, session.id, agent.name,
                                   work.tables.members.manager(session.manager).name, news,
                                   news == AgentNews::kHeartbeat ? agent.load : AgentLoad()});
}

// Calls `change(agent)` and does everything that follows from the agent's new state.
template <class Change>
void change_agent(Work& work, std::uint32_t slot, Change&& change) {
  Agent& agent = work.tables.agents.edit(slot);
  const AgentState before = agent.standing();
  change(agent);
  work.tables.agents.update_deadline(slot);
  const AgentState after = agent.standing();
  if (after == before) return;
  update_window(work, agent);
  if (before == AgentState::kOffline || after == AgentState::kOffline) {
    tell_agent_news(work, agent, AgentNews::kUpOrDown);
  } else if (after == AgentState::kIdle) {
    tell_agent_news(work, agent, AgentNews::kRecovered);
  }
  if (after == AgentState::kDraining) tell_agent_news(work, agent, AgentNews::kDraining);
  if (after == AgentState::kOverloaded) tell_agent_news(work, agent, AgentNews::kOverloaded);
  if (after == AgentState::kIdle) withdraw_relief(work, work.tables.sessions[agent.session]);
}

void take_agent_offline(Work& work, std::uint32_t slot) {
  change_agent(work, slot, [](Agent& agent) { agent.online = false; });
}

// Its session never gets a task again, unless it attaches and takes the name anew.
void remove_agent(Work& work, std::uint32_t slot) {
  take_agent_offline(work, slot);
  work.tables.sessions.edit(work.tables.agents[slot].session).agent = kNoSlot;
  work.tables.agents.remove(slot);
}

// Starts the agent afresh, still offline. The claims of its former session run out with their leases.
void take_agent_name(Work& work, std::uint32_t session, const AttachSession& command) {
  Tables& tables = work.tables;
  Agent fresh;
  fresh.name = command.consumer;
  fresh.session = session;
  fresh.serial = tables.sessions[session].serial;
  fresh.profile = *command.agent;
  fresh.load.free_slots = fresh.profile.slots;
  if (const std::uint32_t old = tables.agents.find(fresh.name); old != kNoSlot) {
    fresh.reserved = tables.agents[old].reserved;
    remove_agent(work, old);
  }
  tables.sessions.edit(session).agent = tables.agents.add(std::move(fresh));
}

// The load of an idle machine wavers by a few percent.
bool is_about(AgentLoad load, const AgentLoad& known) {
  constexpr std::uint32_t kPercentApartMax = 5;
  for (const auto percent : {&AgentLoad::cpu_percent, &AgentLoad::memory_percent}) {
    const auto [low, high] = std::minmax(load.*percent, known.*percent);
    if (high - low <= kPercentApartMax) load.*percent = known.*percent;
  }
  return load == known;
}

// Like leases, agents get time to find a center that has just started.
std::int64_t silence_end_ms(const Tables& tables) {
  return std::max(tables.agents.deadlines().top().deadline, tables.counters.grace_until_ms);
}

}  // namespace

Status check_agent(const Tables& tables, const AttachSession& command) {
  if (!command.agent) return {};
  BATON_RETURN_IF_ERROR(validate_agent_name(command.consumer));
  BATON_RETURN_IF_ERROR(validate_agent_profile(*command.agent));
  if (command.bearer) return {ErrorCode::kInvalidArgument, "an agent cannot be a bearer"};
  if (const std::uint32_t known = tables.sessions.find(command.session); known != kNoSlot) {
    const Session& session = tables.sessions[known];
    if (!session.of_agent || session.consumer != command.consumer)
      return {ErrorCode::kInvalidArgument, "the session did not begin as an agent of this name"};
    if (session.agent != kNoSlot) return {};
  }
  if (command.agent_leaves) return {};
  const std::uint32_t slot = tables.agents.find(command.consumer);
  if (slot == kNoSlot)
    return tables.agents.full() ? Status(ErrorCode::kRetryLater, "too many agents") : Status();
  const Agent& other = tables.agents[slot];
  if (tables.sessions[other.session].is_foreign_to(command.user))
    return {ErrorCode::kDenied, "the name '" + other.name + "' belongs to another user's agent"};
  if (!other.online || !tables.sessions[other.session].present) return {};
  return {ErrorCode::kRetryLater,
          "another agent named '" + other.name + "' is running: stop it, or choose another name"};
}

void attach_agent(Work& work, std::uint32_t session, const AttachSession& command) {
  const SessionTable& sessions = work.tables.sessions;
  if (sessions[session].agent == kNoSlot) {
    if (!command.agent || command.agent_leaves) return;
    take_agent_name(work, session, command);
  }
  change_agent(work, sessions[session].agent, [&](Agent& agent) {
    agent.heard_ms = work.now_ms();
    agent.has_left = command.agent_leaves;
    agent.online = !command.agent_leaves;
  });
}

AgentOrders hear_agent(Work& work, std::uint32_t session, const std::optional<AgentLoad>& load) {
  const Tables& tables = work.tables;
  const std::uint32_t slot = tables.sessions[session].agent;
  if (tables.agents[slot].has_left) return {};
  change_agent(work, slot, [&](Agent& agent) {
    agent.heard_ms = work.now_ms();
    agent.online = true;
    if (load) agent.load = *load;
    agent.load.cpu_percent = std::min(agent.load.cpu_percent, 100U);
    agent.load.memory_percent = std::min(agent.load.memory_percent, 100U);
  });
  tell_agent_news(work, tables.agents[slot], AgentNews::kHeartbeat);
  relieve_agent(work, slot);

  AgentOrders orders{tables.agents[slot].drained_by_hand, tables.agents[slot].overloaded_by_hand};
  tables.sessions[session].claims.for_each([&](Token token, std::uint32_t row) {
    if (tables.migrations.find(tables.rows[row].task) != nullptr) orders.hand_over.push_back(token);
  });
  return orders;
}

std::optional<IdleAgent> find_idle_agent(const Tables& tables, const SessionHeartbeat& heartbeat) {
  const std::uint32_t slot = tables.sessions.find(heartbeat.session);
  if (tables.counters.rules < Rules::k6 || slot == kNoSlot || !heartbeat.tokens.empty()) return {};
  if (tables.sessions[slot].is_foreign_to(heartbeat.user)) return {};
  const Agent* agent = tables.agents.of(tables.sessions[slot]);
  if (agent == nullptr || !agent->online || !tables.sessions[slot].claims.empty()) return {};
  if (heartbeat.load && !is_about(*heartbeat.load, agent->load)) return {};
  return IdleAgent{agent->serial, {agent->drained_by_hand, agent->overloaded_by_hand}};
}

void hear_idle_agents(Work& work, const std::vector<std::uint64_t>& serials) {
  if (serials.empty()) return;
  const AgentTable& agents = work.tables.agents;
  for (auto at = agents.by_name().begin(); !at.done(); ++at) {
    const Agent& known = agents[at->second];
    if (known.has_left || !std::ranges::binary_search(serials, known.serial)) continue;
    change_agent(work, at->second, [&](Agent& agent) {
      agent.heard_ms = work.now_ms();
      agent.online = true;
    });
  }
}

SimpleOutcome apply_set_agent(Work& work, const SetAgent& command) {
  const Tables& tables = work.tables;
  const std::uint32_t slot = tables.agents.find(command.name);
  if (slot == kNoSlot) return {{ErrorCode::kNotFound, "there is no agent '" + command.name + "'"}};
  // An order cannot start a process, and the agent's next start would clear it.
  if (!tables.agents[slot].online)
    return {{ErrorCode::kConflict,
             "agent '" + command.name + "' is offline: start it again on its machine"}};
  change_agent(work, slot, [&](Agent& agent) {
    if (command.action == AgentAction::kDrain) agent.drained_by_hand = true;
    if (command.action == AgentAction::kOverload) agent.overloaded_by_hand = true;
    if (command.action == AgentAction::kRecover)
      agent.drained_by_hand = agent.overloaded_by_hand = false;
  });
  const Session& session = tables.sessions[tables.agents[slot].session];
  work.effects.wakes.push_back({session.id, session.incarnation});
  return {};
}

std::optional<std::int64_t> next_agent_deadline(const Tables& tables) {
  if (tables.agents.used() == 0) return std::nullopt;
  if (tables.reservation_ends.empty()) return silence_end_ms(tables);
  return std::min(silence_end_ms(tables), tables.reservation_ends.begin()->first.first);
}

void expire_agents(Work& work) {
  Tables& tables = work.tables;
  const auto& ends = tables.reservation_ends;
  while (!ends.empty() && ends.begin()->first.first <= work.now_ms() && work.spend())
    end_reservation(work, ends.begin()->first.second);
  while (tables.agents.used() > 0 && silence_end_ms(tables) <= work.now_ms() && work.spend()) {
    const std::uint32_t slot = tables.agents.deadlines().top().id;
    if (tables.agents[slot].online) {
      take_agent_offline(work, slot);
    } else {
      remove_agent(work, slot);
    }
  }
}

}  // namespace baton::center
