// Task choice: finds the next ready task of a queue among those within reach (routing.h).
//
// Priority and ageing choose the level, fairness the lane, and age the task. Tasks out of reach are
// never looked at.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <utility>

#include "center/core/tasks/routing.h"

namespace baton::center {

// Chooses the task for a session that has credit. In a long backlog, a task at the session's manager may
// overtake older ones, but only a limited number of times.
std::optional<TaskId> choose_task(Tables& tables, QueueId queue, const Session& session);

// Chooses one task after another for the lines that wait in a queue's ring. While it is in use, no
// line may join the ring and no task may become ready.
class RingTasks {
 public:
  RingTasks(Tables& tables, QueueId queue);

  // Returns the next task. The caller grants it or calls skip().
  std::optional<TaskId> next();
  // Skips the last task, which no line can take, and others that would fail for the same reason.
  void skip();

  // Pairs of a part of the reach and a shard.
  using Skipped = std::set<std::pair<std::uint32_t, ShardId>>;

 private:
  Tables& tables_;
  QueueId queue_;
  Reach at_start_;  // decides which levels take part in ageing
  Reach reach_;     // may include tasks that only lines without credit could serve
  Skipped skipped_;
  TaskId last_;
  std::uint32_t last_part_ = 0;
};

}  // namespace baton::center
