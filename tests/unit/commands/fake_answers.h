// Answers about tasks for a FakeCluster to return.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <string>

#include "tests/unit/commands/fake_cluster.h"

namespace baton::commands {

// FakeCluster::kFirstTask as text.
inline const std::string kTask = "17592186044417";

inline v1::Answer found(v1::TaskState state) {
  v1::Answer answer;
  answer.mutable_task()->set_task(FakeCluster::kFirstTask);
  answer.mutable_task()->set_queue("mail");
  answer.mutable_task()->set_state(state);
  return answer;
}

// Returns a query handler that lists `count` dead tasks in pages of at most `page`.
inline std::function<v1::Answer(const v1::Query&)> dead_tasks(std::uint64_t count,
                                                              std::uint64_t page) {
  return [=](const v1::Query& query) {
    if (query.has_task_show()) return found(v1::DEAD);
    const std::string& cursor = query.task_list().cursor();
    std::uint64_t next = cursor.empty() ? 0 : std::stoull(cursor);
    v1::Answer answer;
    answer.mutable_tasks();
    for (std::uint64_t i = 0;
         i < std::min<std::uint64_t>(page, query.task_list().limit()) && next < count;
         ++i, ++next) {
      v1::TaskInfo& task = *answer.mutable_tasks()->add_task();
      task.set_task(FakeCluster::kFirstTask + next);
      task.set_state(v1::DEAD);
    }
    if (next < count) answer.mutable_tasks()->set_next(std::to_string(next));
    return answer;
  };
}

}  // namespace baton::commands
