// TaskSieve: finds the tasks of a list in the TaskIndex, and tests them against the list's filter.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string_view>

#include "center/core/tasks/task_facts.h"

namespace baton::center {

class TaskSieve {
 public:
  enum class Fit : std::uint8_t {
    kYes,
    kNo,
    kNoneAlike,  // no task of the shard with the same value fits
  };

  // An unset queue matches all queues, and kNone all states. `tables` and `filter` must outlive the
  // sieve. If `sees` is set, it must also accept the queue's name.
  TaskSieve(const Tables& tables, QueueId queue, TaskState state, const TaskFilter& filter,
            std::function<bool(std::string_view)> sees = {});

  // Moves `at` to the nearest task with a wanted queue and state, which may be the one at `at`, and
  // returns true. If its block has no more, moves it to the next block that may, or else to 0.
  // A filter by parent visits only the children.
  bool seek(const Shard& shard, Offset& at, bool backwards);
  // REQUIRES: seek() has found the task.
  [[nodiscard]] Fit fit(TaskId task);
  // Returns the work so far. Testing a task is one step, and passing a block is several.
  [[nodiscard]] std::uint64_t steps() const { return steps_; }

 private:
  bool seek_child(const Shard& shard, Offset& at, bool backwards);
  [[nodiscard]] std::vector<const TaskIndex::List*> lists_in(const Shard& shard) const;
  [[nodiscard]] bool fits_numbers(TaskId task, const TaskFacts& facts) const;
  [[nodiscard]] bool fits_texts(TaskId task, const TaskFacts& facts) const;

  const Tables& tables_;
  const QueueId queue_;
  const TaskFilter& filter_;
  const std::function<bool(std::string_view)> sees_;
  std::uint32_t states_ = 0;  // one bit for each matching state
  const TaskIndex::Lists lists_ = tables_.task_index.read();
  std::map<ShardId, std::pair<TaskId, EdgeUnion>> blocks_;  // the last one read in each shard
  std::uint64_t steps_ = 0;
};

}  // namespace baton::center
