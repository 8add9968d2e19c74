// Line choice: finds the waiting line that gets a task, by its queue's strategy
// (common/base/strategies.h).
#pragma once

#include <cstdint>

#include "center/core/tables/tables.h"

namespace baton::center {

// Returns kNoSlot if each line in the ring cannot serve the task or is barred from its shard.
std::uint32_t choose_line(const Tables& tables, const Queue& queue, TaskId task);

// Chooses the lines for one task after another.
//
// Where plain consumers would take many alike tasks in turn, each gets its share in one piece, so
// that tasks and tokens form runs.
class RingLines {
 public:
  RingLines(const Tables& tables, QueueId queue) : tables_(tables), queue_(queue) {}

  // Like choose_line(). The caller grants the task to the line that is returned.
  std::uint32_t choose(TaskId task);

 private:
  void begin_round(TaskId task);

  const Tables& tables_;
  QueueId queue_;
  ShardId shard_;            // a round deals out tasks of one shard
  std::uint64_t share_ = 1;  // tasks per turn in this round
  std::uint32_t turns_left_ = 0;
  std::uint32_t line_ = kNoSlot;  // whose turn it is
  std::uint64_t tasks_left_ = 0;  // in this turn
};

}  // namespace baton::center
