#include "center/core/snapshot/snapshot_agents.h"

#include <utility>

#include "common/base/agent_rules.h"

namespace baton::center {

bool read_agent(SnapshotReader& ar, Tables& tables) {
  Agent agent;
  fields(ar, agent);
  const bool has_session = tables.sessions.used(agent.session) &&
                           tables.sessions[agent.session].of_agent &&
                           tables.sessions[agent.session].agent == kNoSlot;
  const bool sound = ar.ok() && agent.in_use() && tables.agents.find(agent.name) == kNoSlot &&
                     validate_agent_profile(agent.profile).ok() && has_session;
  if (!sound) return false;
  const std::uint32_t slot = tables.agents.add(std::move(agent));
  tables.sessions.edit(tables.agents[slot].session).agent = slot;
  return true;
}

bool read_migration(SnapshotReader& ar, Tables& tables) {
  TaskId task;
  Migration migration;
  fields(ar, task, migration);
  if (!ar.ok() || tables.migrations.find(task) != nullptr) return false;
  if (migration.reserved_until_ms != 0) {
    const std::uint32_t target = tables.agents.find(migration.target);
    if (target == kNoSlot) return false;
    ++tables.agents.edit(target).reserved;
    tables.reservation_ends.insert({migration.reserved_until_ms, task}, {});
  }
  tables.migrations.insert(task, std::move(migration));
  return true;
}

}  // namespace baton::center
