// TaskFacts: what the ledger knows of one task, from wherever its tables keep it.
#pragma once

#include <cstdint>

#include "center/core/tables.h"

namespace baton::center {

struct TaskFacts {
  TaskState state = TaskState::kNone;  // kDone for a finished task without a row
  QueueId queue;
  std::uint32_t priority = 0;
  std::uint32_t row = kNoSlot;
  std::uint32_t options = kNoSlot;
  std::uint32_t order_key = kNoSlot;
  std::uint32_t fair_key = kNoSlot;
  // delayed: ready then, by the calendar (its not_before) or in real time (its delay or backoff)
  std::int64_t ready_at_ms = 0;
  bool has_delay = false;  // the latter, without a row
  // Lease time at which a task with nothing else to say has lived long enough; 0: never.
  std::int64_t mortal_at_ms = 0;

  // Not claimed, and not ended: it is in an index of those that wait.
  [[nodiscard]] bool waits() const {
    return state == TaskState::kReady || state == TaskState::kDelayed ||
           state == TaskState::kBlocked || state == TaskState::kPending;
  }
};

// REQUIRES: below its shard's created_hi. The state is the ledger's own: that of a removed shard's
// task is not what everybody sees (task_view.h).
TaskFacts facts_of(const Tables& tables, TaskId task);

// Whether the task's shard was removed before it ended: it is about to be quarantined, and counts as
// that already.
bool is_lost(const Tables& tables, TaskId task, const TaskFacts& facts);

// Returns kBlocked if the task waits for its ordering key or a dependency, kDelayed if it waits only
// for its start time, and kReady otherwise.
TaskState waiting_state(const Tables& tables, TaskId task, const TaskFacts& facts);

// Whether its own work is done: it waits, or waited, for its children, and needs its payload no more.
inline bool is_acked(const Tables& tables, const TaskFacts& facts) {
  return facts.row != kNoSlot && tables.rows[facts.row].acked;
}

inline std::uint32_t payload_bytes(const Tables& tables, TaskId task) {
  return tables.members.shard(task.shard()).tasks.payload_bytes(task.offset());
}

// Its type and name; both are empty once it is forgotten.
inline const Label& label_of(const Tables& tables, TaskId task) {
  return tables.labels[tables.members.shard(task.shard()).tasks.label(task.offset())];
}

// For how long the task has been there, by the calendar; 0 while there is none.
Millis age_of(const Tables& tables, TaskId task);

// Its parent and what it is a copy of, for as long as the task is kept.
Origin origin_of(const Tables& tables, TaskId task, const TaskFacts& facts);

// The task's row of options, or null.
inline const OptionsRow* options_of(const Tables& tables, const TaskFacts& facts) {
  return facts.options == kNoSlot ? nullptr : &tables.task_options[facts.options];
}

}  // namespace baton::center
