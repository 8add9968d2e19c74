// TaskFacts: a uniform description of a task, whichever tables it is stored in.
#pragma once

#include <cstdint>

#include "center/core/tables/tables.h"

namespace baton::center {

struct TaskFacts {
  TaskState state = TaskState::kNone;  // kDone for a finished task without a row
  QueueId queue;
  std::uint32_t priority = 0;
  std::uint32_t row = kNoSlot;
  std::uint32_t options = kNoSlot;
  std::uint32_t order_key = kNoSlot;
  std::uint32_t fair_key = kNoSlot;
  // When a delayed task becomes ready: calendar time for not_before, real time for a delay or
  // backoff.
  std::int64_t ready_at_ms = 0;
  bool has_delay = false;  // the task has no row, and ready_at_ms is real time
  // Lease time at which the time to live ends, if the task has no options row. 0 means never.
  std::int64_t mortal_at_ms = 0;

  // Returns true for the states that waiting.h handles.
  [[nodiscard]] bool waits() const {
    return state == TaskState::kReady || state == TaskState::kDelayed ||
           state == TaskState::kBlocked || state == TaskState::kPending;
  }
  // Returns true if the task can never run again. A dead task can.
  [[nodiscard]] bool has_ended_for_good() const {
    return state == TaskState::kDone || state == TaskState::kCancelled ||
           state == TaskState::kQuarantined;
  }
};

// Returns the stored state. For a removed shard it can differ from the visible one (task_view.h).
// REQUIRES: the task is below its shard's created_hi.
TaskFacts facts_of(const Tables& tables, TaskId task);

// Returns true if the task's shard was removed and a job is about to quarantine the task. It
// already counts as quarantined.
bool is_lost(const Tables& tables, TaskId task, const TaskFacts& facts);

// Returns kBlocked if the task waits for its ordering key or a dependency, kDelayed if it waits only
// for its start time, and kReady otherwise. A suspended task is kDelayed if its wait has an end time.
TaskState waiting_state(const Tables& tables, TaskId task, const TaskFacts& facts);

// Returns true for a parent that was acked. It never runs again, and depends only on its children.
inline bool is_acked(const Tables& tables, const TaskFacts& facts) {
  return facts.row != kNoSlot && tables.rows[facts.row].acked;
}

// Returns true if a running purge has yet to reach the task, and will cancel it.
inline bool awaits_purge(const Tables& tables, TaskId task, const TaskFacts& facts) {
  const auto job = tables.jobs.purges.find(facts.queue);
  if (job == tables.jobs.purges.end()) return false;
  const auto& [ends, next, user, spared] = job->second;
  return facts.waits() && facts.state != TaskState::kPending && !is_acked(tables, facts) &&
         task >= next && ends.contains(task.shard()) && task.offset() < ends.at(task.shard()) &&
         !spared.contains(task);
}

inline bool is_suspended(const Tables& tables, const TaskFacts& facts) {
  return facts.row != kNoSlot && tables.suspensions.find(tables.rows[facts.row].task) != nullptr;
}

// Returns true if an attempt since the last redrive failed, expired or was cut off, unless the task
// was postponed after that.
inline bool has_lost_attempt(const Tables& tables, const TaskFacts& facts) {
  if (facts.row == kNoSlot) return false;
  const TaskRow& row = tables.rows[facts.row];
  if (row.last_end == LastEnd::kPostponed) return false;
  return row.failures != 0 || row.expiries != 0 || row.taken_away != 0;
}

// Returns true if the task is delayed after such an attempt.
inline bool is_retrying(const Tables& tables, const TaskFacts& facts) {
  return facts.state == TaskState::kDelayed && has_lost_attempt(tables, facts);
}

// Returns the list of the TaskIndex that has the task while it is in `state`.
inline unsigned list_of(const Tables& tables, const TaskFacts& facts, TaskState state) {
  const bool retries = state == TaskState::kDelayed && has_lost_attempt(tables, facts);
  return retries ? TaskIndex::kRetrying : static_cast<unsigned>(state);
}

inline std::uint32_t payload_bytes(const Tables& tables, TaskId task) {
  return tables.members.shard(task.shard()).tasks.payload_bytes(task.offset());
}

// Returns the task's rank among all tasks; lower is older. REQUIRES: the task is not forgotten.
inline std::uint64_t order_of(const Tables& tables, TaskId task) {
  return tables.members.shard(task.shard()).tasks.exact_order(task.offset());
}

// What the next three return is empty once the task is forgotten.
inline std::uint32_t title_number(const Tables& tables, TaskId task) {
  if (tables.titles.empty()) return TitleTable::kNone;
  return tables.members.shard(task.shard()).tasks.title(task.offset());
}
inline const Title& title_of(const Tables& tables, TaskId task) {
  return tables.titles[title_number(tables, task)];
}
inline const SharedOptions& shared_options_of(const Tables& tables, TaskId task) {
  return tables.titles.shared(title_number(tables, task));
}

inline const TaskLimits& limits_of(const Tables& tables, const TaskRow& row) {
  return row.options == kNoSlot ? shared_options_of(tables, row.task).limits
                                : tables.task_options[row.options].limits;
}

// Returns the shard that stores the task's checkpoint if only that is unavailable, and the payload's
// shard is not. Otherwise returns null.
const Shard* absent_checkpoint_shard(const Tables& tables, TaskId task);

// Returns the calendar time since the task was stored, or 0 if that is unknown.
Millis age_of(const Tables& tables, TaskId task);

// Returns the task's origin, which is empty once the task is forgotten.
Origin origin_of(const Tables& tables, TaskId task, const TaskFacts& facts);

// Returns true for a finished row that only its parent keeps so far, and not its queue's settings.
inline bool is_kept_for_parent(const Tables& tables, TaskId task) {
  const Origin* origin = tables.families.kept.empty() ? nullptr : tables.origins.find(task);
  return origin != nullptr && tables.families.kept.find({origin->parent, task}) != nullptr;
}

// Returns the task that has replaced this one directly, or no task.
inline TaskId replacement_of(const Tables& tables, TaskId task) {
  const Origin* origin = tables.origins.find(task);
  return origin == nullptr ? TaskId() : origin->replaced_by;
}

// Follows a chain of replacements for a bounded number of steps. Returns `task` if there is none.
TaskId last_replacement(const Tables& tables, TaskId task);
// Returns Origin::newer of the task, or else of the task that it is a copy of.
TaskId newer_task(const Tables& tables, TaskId task);
// Returns true if the task is dead, and a redrive would run it after a newer task.
bool is_overtaken(const Tables& tables, TaskId task, const TaskFacts& facts);

inline bool has_steps(const Tables& tables, TaskId task) {
  const Checkpoint* saved = tables.checkpoints.find(task);
  return saved != nullptr ? saved->has_steps : !tables.workflows[task].pieces.empty();
}

// Returns after how many failures the task is dead.
inline std::uint32_t attempt_limit_of(const TaskLimits& own, const QueueSettings& settings) {
  const std::uint32_t limit = own.max_attempts != 0 ? own.max_attempts : own.max_total_attempts;
  return limit != 0 ? limit : settings.max_attempts;
}

// Returns the limits of the backoff: the task's own, or else its queue's.
std::pair<Millis, Millis> backoff_limits(const TaskLimits& own, const QueueSettings& settings);

// Returns the task's options row, or null.
inline const OptionsRow* options_of(const Tables& tables, const TaskFacts& facts) {
  return facts.options == kNoSlot ? nullptr : &tables.task_options[facts.options];
}

}  // namespace baton::center
