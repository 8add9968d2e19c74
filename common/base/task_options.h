// TaskOptions: the options that a producer can set on a task. Client, manager and ledger share this
// struct.
//
// A zero or empty field is unset, and the queue's setting applies if there is one. Each member has a row
// in common/base/options/task_option_table.h, which docs/reference/settings.md shows.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/ids.h"
#include "common/base/limits.h"
#include "common/base/status.h"
#include "common/base/time.h"

namespace baton {

// What happens to a task when one of its children, or a task it runs after, fails.
enum class FailurePolicy : std::uint8_t {
  kDefault = 0,  // same as kFail
  kFail = 1,     // the task becomes dead too
  kIgnore = 2,   // the failed task counts as finished
  kWait = 3,     // the task stays blocked until an operator decides
};

// Whether a task stands for an event that deletes its entity.
enum class TombstoneFlag : std::uint8_t {
  kByName = 0,  // is_tombstone_name() gives the answer for a stored task
  kYes = 1,
  kNo = 2,
};

struct TaskOptions {
  std::uint32_t priority = kPriorityDefault;  // 1 to 10. Higher runs first.
  Millis delay{0};         // Counts from when the manager accepts the task, in real time.
  WallTime not_before{};   // The task becomes ready at this time. Excludes `delay`.
  Millis time_to_live{0};  // The task is cancelled if it is still or again waiting after this long.
  Millis wait_timeout{0};  // The task is dead after being ready this long without a claim.
  Millis attempt_timeout{0};       // The time limit of one attempt.
  Millis total_timeout{0};         // The task is dead if it is unfinished after this long.
  std::uint32_t max_attempts = 0;  // The task is dead after this many failures.
  std::string key{};               // Idempotency key: repeating it creates no second task.
  std::string order_key{};         // Tasks with the same ordering key run one at a time, in order.
  std::string fair_key{};          // Fairness keys, such as tenants, share the queue fairly.
  std::uint32_t fair_weight = 0;   // The share of the fairness key. 0 counts as 1.
  std::string type{};              // Tells the worker what kind of task this is.
  std::vector<TaskId> after{};     // The tasks that must finish first.
  FailurePolicy on_failed = FailurePolicy::kDefault;  // Applies to `after` and to children.
  TaskId parent{};                                    // The running task that spawns this task.
  Token parent_token{};                               // The token of the parent's claim.
  bool with_completion = false;    // Hidden until the parent's claim is acked or suspended.
  TaskId retry_of{};               // Copies the payload and the unset options of this ended task.
  std::uint32_t max_expiries = 0;  // The task is dead after this many interrupted attempts.
  std::string name{};              // A name for people to read.
  std::uint32_t max_total_attempts = 0;  // The limit on failures plus expiries.
  std::vector<std::string> labels{};     // Only an agent with all of these gets the task.
  std::string headers{};  // Opaque bytes that travel with the payload. The ledger never sees them.
  // The total timeout then ends no running attempt. The task dies if it waits or comes back after it.
  bool soft_total_timeout = false;
  Millis backoff_min{0};  // The wait after the first failure.
  Millis backoff_max{0};  // The longest wait after a failure.
  // Cancels the earlier `latest` task with the same ordering key, unless that was ever claimed.
  bool latest = false;
  Millis max_delay{0};  // With `latest`: bounds the delay, counted from the first replaced task.
  // The parent reads this child's outcome itself. The child is kept until a later claim of the parent
  // saves a step, and its failure does not fail the parent.
  bool awaited = false;
  // From feature level 8, the manager sets this where the name would mislead. A new task is a tombstone
  // only if it copies a tombstone, or if its producer sets kYes.
  TombstoneFlag tombstone = TombstoneFlag::kByName;
  // Replaces the uid that the cluster gives the task. The ledger never sees it, and nothing checks that
  // it is unique. Needs feature level 8.
  std::string uid{};
  // The task is stored even if its queue is at its limit, so that parents which fill a queue do not block
  // their own children. Needs a parent, and feature level 8.
  bool over_limit = false;

  friend bool operator==(const TaskOptions&, const TaskOptions&) = default;

  // Returns true if the ledger must confirm the task. Keys and relations span shards, and only the
  // ledger sees all of them.
  [[nodiscard]] bool waits_for_ledger() const {
    return !key.empty() || !order_key.empty() || parent || !after.empty();
  }
  [[nodiscard]] bool has_backoff() const {
    return backoff_min != Millis(0) || backoff_max != Millis(0);
  }
  // Returns true if an option is set that a daemon without the "task_search" feature would ignore.
  [[nodiscard]] bool needs_task_search() const { return !name.empty() || max_total_attempts != 0; }
};

// Returns true for the name that a subscription gives the task of a tombstone: "TOPIC@OFFSET deleted".
bool is_tombstone_name(std::string_view name);
// Returns true if a stored task with this flag and this name is a tombstone.
inline bool is_tombstone_task(TombstoneFlag flag, std::string_view name) {
  return flag == TombstoneFlag::kByName ? is_tombstone_name(name) : flag == TombstoneFlag::kYes;
}

// Returns invalid_argument, naming the option and its range, if an option is invalid. A manager
// calls this before it stores a task, so the ledger never has to reject a confirmed one.
Status validate_task_options(const TaskOptions& options);

}  // namespace baton
