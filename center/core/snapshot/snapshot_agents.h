// The snapshot items of agents and migrations.
#pragma once

#include "center/core/snapshot/snapshot_archive.h"
#include "center/core/tables/tables.h"

namespace baton::center {

// Agents are stored by name and get new slots. Their reservations follow from the migrations.
template <class Archive>
void fields(Archive& ar, Agent& agent) {
  const auto text = [](auto& a, std::string& one) { a(one); };
  ar(agent.name), ar(agent.session), ar(agent.serial), ar(agent.profile.slots);
  ar.list(agent.profile.types, text);
  ar.list(agent.profile.labels, text);
  AgentLoad& load = agent.load;
  ar(load.cpu_percent), ar(load.memory_percent), ar(load.running), ar(load.free_slots);
  ar(load.overloaded), ar(load.draining);
  ar(agent.heard_ms), ar(agent.online), ar(agent.has_left);
  ar(agent.drained_by_hand), ar(agent.overloaded_by_hand), ar(agent.search_from);
}

template <class Archive>
void fields(Archive& ar, TaskId& task, Migration& migration) {
  ar(task), ar(migration.target), ar(migration.reserved_until_ms), ar(migration.automatic);
}

// Each reads one item and links it with the items before it. Returns false if it is damaged.
bool read_agent(SnapshotReader& ar, Tables& tables);
bool read_migration(SnapshotReader& ar, Tables& tables);

}  // namespace baton::center
