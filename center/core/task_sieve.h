// TaskSieve: whether a task belongs into a list, decided without making its view.
#pragma once

#include <cstdint>

#include "center/core/task_facts.h"

namespace baton::center {

class TaskSieve {
 public:
  enum class Fit : std::uint8_t {
    kYes,
    kNo,
    kNoneAlike,  // by its queue or state: nor does any task of its shard with the same value
  };

  // No queue: all; kNone: any state. What is referred to outlives the sieve.
  TaskSieve(const Tables& tables, QueueId queue, TaskState state, const TaskFilter& filter);

  // REQUIRES: not forgotten.
  [[nodiscard]] Fit fit(TaskId task) const;

 private:
  [[nodiscard]] bool fits_numbers(TaskId task, const TaskFacts& facts) const;
  [[nodiscard]] bool fits_texts(TaskId task, const TaskFacts& facts) const;

  const Tables& tables_;
  const QueueId queue_;
  const TaskFilter& filter_;
  std::uint32_t states_ = 0;  // a bit for each that passes
};

}  // namespace baton::center
