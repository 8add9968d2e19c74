// Feature checks on the messages of proto/broker.proto. They are templates so that common/base does
// not depend on protobuf.
#pragma once

#include <algorithm>
#include <string_view>

#include "common/base/features.h"

namespace baton {

template <class Hello>
bool announces(const Hello& hello, std::string_view feature) {
  return std::find(hello.feature().begin(), hello.feature().end(), feature) !=
         hello.feature().end();
}

// Returns true if a daemon without kTaskSearch would ignore all or part of the query.
template <class Query>
bool needs_task_search(const Query& query) {
  if (!query.has_task_list()) return query.has_consumer_list();
  const auto& list = query.task_list();
  return list.newest_first() || list.states_size() > 0 || !list.type().empty() ||
         !list.name_has().empty() || list.created_after_wall_ms() != 0 || list.parent() != 0 ||
         list.has_started();
}

// Returns true if a daemon without kAgents would ignore all or part of the query.
template <class Query>
bool needs_agents(const Query& query) {
  const auto& settings = query.queue_set().settings();
  return query.has_agent_set() || query.consumer_list().agents_only() || query.has_task_log() ||
         settings.has_strategy() || settings.has_log_bytes();
}

}  // namespace baton
