// The settings of a queue: their table, and the structs that client, manager and ledger share.
//
// A queue is created with the defaults on first use. docs/reference/settings.md is for users.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "common/base/limits.h"
#include "common/base/status.h"
#include "common/base/time.h"

namespace baton {

enum class KeepFinished : std::uint8_t {
  kNone = 0,     // nothing, not even results
  kResults = 1,  // tasks that have a result
  kAll = 2,      // all tasks with their payloads, so that they can be retried
};
enum class OnUncertain : std::uint8_t {
  kRetry = 0,  // run the task again after an interrupted attempt
  kHold = 1,   // hold the task for an operator, so that it runs at most once
};
enum class OnDead : std::uint8_t {
  kReleaseKey = 0,  // the next task with the same ordering key may run
  kHoldKey = 1,     // the key waits until the dead task is redriven or discarded
};

enum class CutOff : std::uint8_t {
  kStop = 0,    // a consumer stops working when it cannot confirm that its claim is valid
  kFinish = 1,  // it continues until it learns that another consumer has the task
};
enum class FailedKeys : std::uint8_t {
  kKeep = 0,  // the idempotency key of a failed task stays bound to that task
  kFree = 1,  // the key can be reused for a new task
};
// Which of several waiting consumers gets a task.
enum class Strategy : std::uint8_t {
  kRoundRobin = 0,
  kRandom = 1,
  kLeastLoad = 2,
};

// The table of queue settings. Each row is
//
//   ROW(name, C++ type, default, valid values, feature level and daemon's feature, explanation)
//
// The name is that of the member in both structs below. The row `keep_age` also gives the flag
// --keep-age, REST's keepAge, and the field keep_age_ms in proto/broker.proto. A CHANGE_ONLY row is
// a member of QueueChange, but not a setting. options/setting_rows.h has the rows as values.
//
// Snapshots store the settings in this order, and programs initialise the structs in it, so add a
// new row at the end.
// clang-format off
#define BATON_QUEUE_SETTINGS(ROW, CHANGE_ONLY)                                                     \
  /* Claims and retries */                                                                         \
  ROW(lease, Millis, kLeaseDefault, duration(kLeaseMin, kLeaseMax), since(1),                      \
      "how long a claim lasts without a heartbeat, unless the worker sets its own lease")          \
  ROW(max_attempts, std::uint32_t, kMaxAttemptsDefault, count(1, kMaxAttemptsMax), since(1),       \
      "a task is dead after this many failures")                                                   \
  ROW(max_expiries, std::uint32_t, kMaxExpiriesDefault, count(1, kMaxAttemptsMax), since(1),       \
      "a task is dead after this many interrupted attempts, such as expired leases")               \
  /* The nth retry waits min * (factor / 100)^(n-1), at most max, less the jitter. */              \
  ROW(backoff_min, Millis, kBackoffMin, duration(), since(1),                                      \
      "delay before the second attempt")                                                           \
  ROW(backoff_max, Millis, kBackoffMax, duration(), since(1),                                      \
      "longest delay between attempts")                                                            \
  ROW(backoff_factor_percent, std::uint32_t, 200, count(100, 1000), since(1),                      \
      "growth of the delay per attempt; 200 doubles it")                                           \
  ROW(backoff_jitter_percent, std::uint32_t, 50, count(0, 100), since(1),                          \
      "each delay is shortened at random by up to this percentage")                                \
                                                                                                   \
  /* Finished tasks */                                                                             \
  ROW(keep, KeepFinished, KeepFinished::kResults, choice(kKeepWords), since(1),                    \
      "which finished tasks to keep: none, those with results, or all with their payload")         \
  ROW(keep_age, Millis, kKeepAgeDefault, duration(), since(1),                                     \
      "keep finished tasks for at most this long")                                                 \
  ROW(keep_count, std::uint64_t, kKeepCountDefault, count(0, kKeepCountMax), since(1),             \
      "keep at most this many finished tasks, within the cluster's finished_max")                  \
  ROW(keep_bytes, std::uint64_t, 0, size(), since(1),                                              \
      "keep at most this many bytes of finished tasks; 0: no limit")                               \
                                                                                                   \
  /* Limits */                                                                                     \
  ROW(max_tasks, std::uint64_t, 0, any_count(), since(1),                                          \
      "maximum number of unfinished tasks; 0: no limit")                                           \
  ROW(max_bytes, std::uint64_t, 0, size(), since(1),                                               \
      "maximum total payload size of unfinished tasks; 0: no limit")                               \
  ROW(max_in_flight, std::uint32_t, 0, any_count(), since(1),                                      \
      "maximum concurrent claims; 0: no limit")                                                    \
  ROW(max_per_fair_key, std::uint32_t, 0, any_count(), since(1),                                   \
      "maximum concurrent claims per fairness key; 0: no limit")                                   \
  /* The member holds claims per second, rounded up. The exact rate is in later rows. */           \
  ROW(max_rate, std::uint32_t, 0, rate_count("max_rate"), since(1),                                \
      "maximum rate of new claims, such as 50/s, 100/min or 5000/h; 0: no limit")                  \
                                                                                                   \
  /* Which task runs next */                                                                       \
  /* In an ordered queue, all tasks without an ordering key form one series. */                    \
  ROW(ordered, bool, false, kBoolean, since(1),                                                    \
      "run one task at a time, in order")                                                          \
  ROW(paused, bool, false, kBoolean, since(1),                                                     \
      "hand out no tasks")                                                                         \
  ROW(paused_until, WallTime, WallTime(), kTime, since(1),                                         \
      "pause until this time or for this duration; 0: until the queue is resumed")                 \
  ROW(weight, std::uint32_t, 1, count(1, kWeightMax), since(1),                                    \
      "this queue's share when a worker takes tasks from several queues")                          \
  ROW(ageing, std::uint32_t, kAgeingDefault, count(0, kAgeingMax), since(1),                       \
      "a lower priority gets a turn after this many tasks per level of difference; 0: never")      \
                                                                                                   \
  /* Running once, and running in order */                                                         \
  ROW(key_window, Millis, kKeyWindowDefault, duration(kKeyWindowMin), since(1),                    \
      "how long an idempotency key is remembered")                                                 \
  ROW(key_count, std::uint64_t, kKeysPerQueueMax, count(1, kKeysPerQueueMax), since(1),            \
      "maximum number of idempotency keys remembered")                                             \
  ROW(on_uncertain, OnUncertain, OnUncertain::kRetry, choice(kOnUncertainWords), since(1),         \
      "after an interrupted attempt: retry the task, or hold it for an operator")                  \
  ROW(on_dead, OnDead, OnDead::kReleaseKey, choice(kOnDeadWords), since(1),                        \
      "when a task with an ordering key dies: run the key's next task, or wait for an operator")   \
                                                                                                   \
  /* Timeouts */                                                                                   \
  ROW(time_to_live, Millis, Millis(0), duration(), since(1),                                       \
      "cancel a task not claimed within this time, unless it sets its own; 0: never")              \
  ROW(wait_timeout, Millis, Millis(0), duration(), since(1),                                       \
      "a task is dead after being ready this long, unless it sets its own; 0: never")              \
  ROW(attempt_timeout, Millis, kAttemptTimeoutDefault, duration(Millis(1)), since(1),              \
      "time limit of one attempt, unless the task sets its own")                                   \
  ROW(total_timeout, Millis, Millis(0), duration(), since(1),                                      \
      "a task is dead if unfinished after this long, unless it sets its own; 0: never")            \
                                                                                                   \
  /* Workers and agents */                                                                         \
  ROW(output_bytes, std::uint64_t, kResultBytesMax, size(kResultBytesMax), since(5),               \
      "how much of a command's output to keep as its result")                                      \
  ROW(cut_off, CutOff, CutOff::kStop, choice(kCutOffWords), since(5),                              \
      "whether `baton consume` and C++ workers stop or finish a task when the cluster is "         \
      "unreachable for longer than the lease")                                                     \
  ROW(failed_keys, FailedKeys, FailedKeys::kKeep, choice(kFailedKeysWords), since(5),              \
      "whether a dead, cancelled or quarantined task keeps its idempotency key or frees it")       \
  CHANGE_ONLY(paused_for, Millis, Millis(0), duration(), since(5),                                 \
      "pause for this long from when the ledger applies the change; overrides paused_until")       \
  ROW(strategy, Strategy, Strategy::kRoundRobin, choice(strategy_words()), since(5, kAgents),      \
      "which of several waiting agents or workers gets a task")                                    \
  ROW(log_bytes, std::uint64_t, kLogBytesDefault, size(kLogBytesMax), since(5, kAgents),           \
      "how much of an attempt's log to keep; beyond that, the middle is left out")                 \
                                                                                                   \
  /* Exact rates. changed() keeps max_rate in step with the first two rows. */                     \
  ROW(max_rate_count, std::uint32_t, 0, rate_count("max_rate"), since(7, kWorkflows),              \
      "maximum number of new claims in each max_rate_period; 0: no limit")                         \
  ROW(max_rate_period, Millis, kRatePeriodMin, rate_period("max_rate"), since(7, kWorkflows),      \
      "the period of max_rate_count")                                                              \
  ROW(max_rate_per_fair_key, std::uint32_t, 0, rate_count("max_rate_per_fair_key"),                \
      since(7, kWorkflows),                                                                        \
      "maximum rate of new claims per fairness key, such as 5/s; 0: no limit")                     \
  ROW(max_rate_per_fair_key_period, Millis, kRatePeriodMin, rate_period("max_rate_per_fair_key"),  \
      since(7, kWorkflows),                                                                        \
      "the period of max_rate_per_fair_key")                                                       \
                                                                                                   \
  /* The ledger turns this on for each new queue, unless the cluster began below level 8. */       \
  ROW(keep_unfinished_keys, bool, false, kBoolean, since(8, kUnfinishedKeys),                      \
      "an unfinished task keeps its idempotency key beyond key_window and key_count; queues "      \
      "start with true, unless the cluster was upgraded from 0.4 or earlier")                      \
                                                                                                   \
  /* Dead tasks */                                                                                 \
  ROW(discard_dead_after, Millis, Millis(0), duration(), since(8, kRetention),                     \
      "discard a task that has been dead for this long, unless it holds an ordering key or "       \
      "another task waits for it; 0: never")                                                       \
                                                                                                   \
  /* The ledger sets this for each new queue, unless the cluster began below level 8. */           \
  ROW(keep_payload_bytes, std::uint64_t, 0, size(), since(8, kApplications),                       \
      "a finished task keeps a payload of up to this size for as long as its result, so that "     \
      "searches find it; queues start with 4 KiB, unless the cluster was upgraded from 0.4 or "    \
      "earlier; setting keep turns it off, unless this is set too")
// clang-format on

// The second argument of BATON_QUEUE_SETTINGS, for code that wants only the settings.
#define BATON_SKIP_ROW(...)

// NOLINTBEGIN(bugprone-macro-parentheses): the arguments are names and types
struct QueueSettings {
#define BATON_MEMBER(name, Type, default_value, ...) Type name = default_value;
  BATON_QUEUE_SETTINGS(BATON_MEMBER, BATON_SKIP_ROW)
#undef BATON_MEMBER

  friend bool operator==(const QueueSettings&, const QueueSettings&) = default;
};

// A partial update of QueueSettings. Unset members leave their settings unchanged.
//
// paused_until and paused_for imply `paused`, unless that is given. max_rate_count and
// max_rate_period are ignored if max_rate is set too, and is not their rate per second, rounded up.
struct QueueChange {
#define BATON_MEMBER(name, Type, ...) std::optional<Type> name = {};
  BATON_QUEUE_SETTINGS(BATON_MEMBER, BATON_MEMBER)
#undef BATON_MEMBER

  friend bool operator==(const QueueChange&, const QueueChange&) = default;

  // Returns true if a setting is set that a daemon without the "agents" feature would ignore.
  [[nodiscard]] bool needs_agents() const { return strategy || log_bytes; }
};

// Calls visit(name, QueueSettings member, QueueChange member) for each setting, in the table's order.
template <class Visit>
void for_each_setting(Visit&& visit) {
#define BATON_VISIT(name, ...) visit(#name, &QueueSettings::name, &QueueChange::name);
  BATON_QUEUE_SETTINGS(BATON_VISIT, BATON_SKIP_ROW);
#undef BATON_VISIT
}
// NOLINTEND(bugprone-macro-parentheses)

// Returns `count` claims in each `period` as claims per second, rounded up.
std::uint32_t rate_per_second(std::uint32_t count, Millis period);
// Returns `settings` with `change` applied.
QueueSettings changed(QueueSettings settings, const QueueChange& change);
// Returns a change that sets every setting to its value in `settings`.
QueueChange change_to(const QueueSettings& settings);

// Returns invalid_argument, naming the setting and its range, if a value is out of range.
Status validate_queue_settings(const QueueSettings& settings);
// Validates paused_for, which has no counterpart in QueueSettings.
Status validate_pause(const QueueChange& change);

}  // namespace baton
