// search_tasks(): reads pages of a list of tasks until one has a match, so that users see no empty
// page in front of their matches.
//
// The center ends a page early if a filter makes it examine many tasks, and some filters are applied
// only after a page has arrived.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "client/admin.h"
#include "common/base/loop.h"

namespace baton::client {

struct TaskSearch {
  std::uint32_t limit = 0;
  Duration timeout{};  // of all pages together
  // Gets up to `limit` matches and the cursor behind them. If the time runs out after some pages, it
  // gets no task, and the cursor that the search has reached.
  Admin::Callback<TaskPage> done;
  std::function<void(std::uint32_t limit, const std::string& cursor, Duration timeout,
                     Admin::Callback<TaskPage> done)>
      read = {};
  std::function<bool(const TaskInfo&)> keeps = {};
};

// Call it on the loop.
void search_tasks(const Loop& loop, TaskSearch search, std::string cursor);

}  // namespace baton::client
