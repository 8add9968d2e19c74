// What messages of proto/broker.proto say about features. Templates, so that common/base needs no
// protobuf.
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

// Whether a daemon without kTaskSearch would ignore the query, or a part of it.
template <class Query>
bool needs_task_search(const Query& query) {
  if (!query.has_task_list()) return query.has_consumer_list();
  const auto& list = query.task_list();
  return list.newest_first() || list.states_size() > 0 || !list.type().empty() ||
         !list.name_has().empty() || list.created_after_wall_ms() != 0 || list.parent() != 0 ||
         list.has_started();
}

}  // namespace baton
