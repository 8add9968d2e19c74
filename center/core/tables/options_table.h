// OptionsTable: the options of tasks that need more space than a value and an extra (task_value.h).
//
// The options row also stores the task's state until the task gets a row in the RowTable.
#pragma once

#include <compare>
#include <cstdint>

#include "center/core/effects.h"
#include "center/core/tables/slot_table.h"
#include "common/base/task_options.h"

namespace baton::center {

// The options that limit a task's attempts. They never change, and 0 means the queue's setting.
struct TaskLimits {
  std::int64_t attempt_timeout_ms = 0;
  std::int64_t backoff_min_ms = 0;
  std::int64_t backoff_max_ms = 0;
  std::uint32_t max_attempts = 0;
  std::uint32_t max_expiries = 0;
  std::uint32_t max_total_attempts = 0;

  auto operator<=>(const TaskLimits&) const = default;
};

struct OptionsRow {
  TaskId task;                         // unset in a free slot
  TaskState state = TaskState::kNone;  // valid only while the task has no row
  // The earliest start, in real time if has_delay and in calendar time otherwise. 0 means at once.
  std::int64_t ready_at_ms = 0;
  // The next three are deadlines in lease time. 0 means never.
  std::int64_t time_to_live_at_ms = 0;
  std::int64_t total_at_ms = 0;
  std::int64_t wait_until_ms = 0;  // set while the task is ready
  std::int64_t wait_timeout_ms = 0;
  TaskLimits limits;
  std::uint32_t order_key = kNoSlot;
  std::uint32_t fair_key = kNoSlot;
  // The number of dependencies that are not done, and how many of those have failed.
  std::uint32_t after_open = 0;
  std::uint32_t after_failed = 0;
  // The value of Family::decision when the parent counted this task's death, or 0 if it has not.
  std::uint32_t failed_in = 0;
  FailurePolicy on_failed = FailurePolicy::kDefault;
  bool has_delay = false;   // ready_at_ms is real time
  bool unborn = false;      // a pending child whose parent has not been acked yet
  bool soft_total = false;  // total_at_ms does not apply while the task is claimed
  bool awaited = false;     // The parent reads this task's outcome itself.
  TaskId parent;
  Token parent_token;
  TaskId retry_of;

  [[nodiscard]] bool in_use() const { return static_cast<bool>(task); }
  [[nodiscard]] std::int64_t total_at_for_claims() const { return soft_total ? 0 : total_at_ms; }
  // Returns the earliest deadline that applies while the task waits in state `in`, or 0.
  [[nodiscard]] std::int64_t waiting_end_ms(TaskState in) const {
    std::int64_t end = 0;
    const auto also = [&end](std::int64_t at) {
      if (at != 0 && (end == 0 || at < end)) end = at;
    };
    also(time_to_live_at_ms);
    also(total_at_ms);
    if (in == TaskState::kReady) also(wait_until_ms);
    return end;
  }
};

using OptionsTable = SlotTable<OptionsRow>;

}  // namespace baton::center
