// The subjects of an operator's request: the tasks, or the queue, agent, daemon or user, that it changes.
//
// Changes of one subject keep their order. The client sends them one after the other, and the center
// refuses a copy that a later change has overtaken (center/service/change_order.h). Two subjects
// with the same number only wait for each other needlessly.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "common/base/hashes/hash64.h"

namespace baton {

using Subjects = std::vector<std::uint64_t>;

inline std::uint64_t subject_named(std::string_view kind, std::string_view name) {
  Hash64 hash;
  hash.add(kind);
  hash.add(name);
  return hash.value();
}

template <class Act>
Subjects subjects_of_act(const Act& act) {
  return {act.task().begin(), act.task().end()};
}

// Returns none if the query only reads.
template <class Query>
Subjects subjects_of_query(const Query& query) {
  const auto named = [](std::string_view kind, std::string_view name) {
    return Subjects{subject_named(kind, name)};
  };
  if (query.has_queue_set()) return named("queue", query.queue_set().queue());
  if (query.has_queue_purge()) return named("queue", query.queue_purge().queue());
  if (query.has_queue_remove()) return named("queue", query.queue_remove().queue());
  if (query.has_agent_set()) return named("agent", query.agent_set().name());
  if (query.has_manager_remove()) return named("manager", query.manager_remove().name());
  if (query.has_manager_drain()) return named("manager", query.manager_drain().name());
  if (query.center_set().has_repair_after_ms()) return named("setting", "repair_after");
  if (query.center_set().has_finished_max()) return named("setting", "finished_max");
  if (query.has_center_change()) return named("center", query.center_change().name());
  if (query.has_exchange_change()) return named("exchange", query.exchange_change().name());
  if (query.has_schedule_change())
    return named("schedule", query.schedule_change().schedule().name());
  if (query.has_user_change()) return named("user", query.user_change().name());
  return {};
}

}  // namespace baton
