// QueueSettings: how a queue treats its tasks. Client, manager and ledger share this struct.
//
// A queue is created with these defaults on first use. docs/reference/settings.md explains each setting.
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

struct QueueSettings {
  Millis lease = kLeaseDefault;                      // used unless the consumer sets one
  std::uint32_t max_attempts = kMaxAttemptsDefault;  // failures until a task is dead
  std::uint32_t max_expiries = kMaxExpiriesDefault;  // expiries until a task is dead
  // The delay before the nth retry is min * (factor / 100)^(n-1), capped at max, and then reduced
  // at random by up to `jitter` percent.
  Millis backoff_min = kBackoffMin;
  Millis backoff_max = kBackoffMax;
  std::uint32_t backoff_factor_percent = 200;
  std::uint32_t backoff_jitter_percent = 50;
  // Which finished tasks are kept, and the limits on their age, number and total size.
  KeepFinished keep = KeepFinished::kResults;
  Millis keep_age = kKeepAgeDefault;
  std::uint64_t keep_count = kKeepCountDefault;
  std::uint64_t keep_bytes = 0;
  // Limits; 0 means unlimited. The first two count unfinished tasks, the others count claims.
  std::uint64_t max_tasks = 0;
  std::uint64_t max_bytes = 0;
  std::uint32_t max_in_flight = 0;
  std::uint32_t max_per_fair_key = 0;
  std::uint32_t max_rate = 0;  // new claims per second, rounded up; see max_rate_count
  bool ordered = false;        // all tasks without an ordering key form one series
  bool paused = false;
  WallTime paused_until{};   // 0: until it is resumed
  std::uint32_t weight = 1;  // share relative to a consumer's other queues
  // A waiting priority gets a turn after this many grants per level above it. 0 disables ageing.
  std::uint32_t ageing = kAgeingDefault;
  Millis key_window = kKeyWindowDefault;  // how long an idempotency key is remembered
  std::uint64_t key_count = kKeysPerQueueMax;
  OnUncertain on_uncertain = OnUncertain::kRetry;
  OnDead on_dead = OnDead::kReleaseKey;
  // Defaults for tasks that set no value of their own; 0 means no limit.
  Millis time_to_live{0};
  Millis wait_timeout{0};
  Millis attempt_timeout = kAttemptTimeoutDefault;
  Millis total_timeout{0};
  std::uint64_t output_bytes = kResultBytesMax;  // command output kept as the result
  CutOff cut_off = CutOff::kStop;
  FailedKeys failed_keys = FailedKeys::kKeep;
  Strategy strategy = Strategy::kRoundRobin;
  std::uint64_t log_bytes = kLogBytesDefault;  // how much of an attempt's log is kept
  // The exact rates, as claims in each period. changed() keeps max_rate in step with the first two.
  std::uint32_t max_rate_count = 0;
  Millis max_rate_period = kRatePeriodMin;
  std::uint32_t max_rate_per_fair_key = 0;
  Millis max_rate_per_fair_key_period = kRatePeriodMin;

  friend bool operator==(const QueueSettings&, const QueueSettings&) = default;
};

// A partial update of QueueSettings. Unset fields stay unchanged.
struct QueueChange {
  std::optional<Millis> lease = {};
  std::optional<std::uint32_t> max_attempts = {};
  std::optional<std::uint32_t> max_expiries = {};
  std::optional<Millis> backoff_min = {};
  std::optional<Millis> backoff_max = {};
  std::optional<std::uint32_t> backoff_factor_percent = {};
  std::optional<std::uint32_t> backoff_jitter_percent = {};
  std::optional<KeepFinished> keep = {};
  std::optional<Millis> keep_age = {};
  std::optional<std::uint64_t> keep_count = {};
  std::optional<std::uint64_t> keep_bytes = {};
  std::optional<std::uint64_t> max_tasks = {};
  std::optional<std::uint64_t> max_bytes = {};
  std::optional<std::uint32_t> max_in_flight = {};
  std::optional<std::uint32_t> max_per_fair_key = {};
  std::optional<std::uint32_t> max_rate = {};
  std::optional<bool> ordered = {};
  std::optional<bool> paused = {};
  std::optional<WallTime> paused_until = {};
  std::optional<std::uint32_t> weight = {};
  std::optional<std::uint32_t> ageing = {};
  std::optional<Millis> key_window = {};
  std::optional<std::uint64_t> key_count = {};
  std::optional<OnUncertain> on_uncertain = {};
  std::optional<OnDead> on_dead = {};
  std::optional<Millis> time_to_live = {};
  std::optional<Millis> wait_timeout = {};
  std::optional<Millis> attempt_timeout = {};
  std::optional<Millis> total_timeout = {};
  std::optional<std::uint64_t> output_bytes = {};
  std::optional<CutOff> cut_off = {};
  std::optional<FailedKeys> failed_keys = {};
  // Pauses the queue for this long, starting when the ledger applies the change. It overrides
  // paused_until and is not a setting itself. Either implies `paused`, unless that is given.
  std::optional<Millis> paused_for = {};
  std::optional<Strategy> strategy = {};
  std::optional<std::uint64_t> log_bytes = {};
  // The next two are ignored if `max_rate` is set too, and is not their rate per second, rounded up.
  std::optional<std::uint32_t> max_rate_count = {};
  std::optional<Millis> max_rate_period = {};
  std::optional<std::uint32_t> max_rate_per_fair_key = {};
  std::optional<Millis> max_rate_per_fair_key_period = {};

  friend bool operator==(const QueueChange&, const QueueChange&) = default;

  // Returns true if a setting is set that a daemon without the "agents" feature would ignore.
  [[nodiscard]] bool needs_agents() const { return strategy || log_bytes; }
};

// Calls visit(name, QueueSettings member, QueueChange member) for each setting, in the order of
// proto/broker.proto. All code that iterates over the settings uses this list.
template <class Visit>
void for_each_setting(Visit&& visit) {
  visit("lease", &QueueSettings::lease, &QueueChange::lease);
  visit("max_attempts", &QueueSettings::max_attempts, &QueueChange::max_attempts);
  visit("max_expiries", &QueueSettings::max_expiries, &QueueChange::max_expiries);
  visit("backoff_min", &QueueSettings::backoff_min, &QueueChange::backoff_min);
  visit("backoff_max", &QueueSettings::backoff_max, &QueueChange::backoff_max);
  visit("backoff_factor_percent", &QueueSettings::backoff_factor_percent,
        &QueueChange::backoff_factor_percent);
  visit("backoff_jitter_percent", &QueueSettings::backoff_jitter_percent,
        &QueueChange::backoff_jitter_percent);
  visit("keep", &QueueSettings::keep, &QueueChange::keep);
  visit("keep_age", &QueueSettings::keep_age, &QueueChange::keep_age);
  visit("keep_count", &QueueSettings::keep_count, &QueueChange::keep_count);
  visit("keep_bytes", &QueueSettings::keep_bytes, &QueueChange::keep_bytes);
  visit("max_tasks", &QueueSettings::max_tasks, &QueueChange::max_tasks);
  visit("max_bytes", &QueueSettings::max_bytes, &QueueChange::max_bytes);
  visit("max_in_flight", &QueueSettings::max_in_flight, &QueueChange::max_in_flight);
  visit("max_per_fair_key", &QueueSettings::max_per_fair_key, &QueueChange::max_per_fair_key);
  visit("max_rate", &QueueSettings::max_rate, &QueueChange::max_rate);
  visit("ordered", &QueueSettings::ordered, &QueueChange::ordered);
  visit("paused", &QueueSettings::paused, &QueueChange::paused);
  visit("paused_until", &QueueSettings::paused_until, &QueueChange::paused_until);
  visit("weight", &QueueSettings::weight, &QueueChange::weight);
  visit("ageing", &QueueSettings::ageing, &QueueChange::ageing);
  visit("key_window", &QueueSettings::key_window, &QueueChange::key_window);
  visit("key_count", &QueueSettings::key_count, &QueueChange::key_count);
  visit("on_uncertain", &QueueSettings::on_uncertain, &QueueChange::on_uncertain);
  visit("on_dead", &QueueSettings::on_dead, &QueueChange::on_dead);
  visit("time_to_live", &QueueSettings::time_to_live, &QueueChange::time_to_live);
  visit("wait_timeout", &QueueSettings::wait_timeout, &QueueChange::wait_timeout);
  visit("attempt_timeout", &QueueSettings::attempt_timeout, &QueueChange::attempt_timeout);
  visit("total_timeout", &QueueSettings::total_timeout, &QueueChange::total_timeout);
  visit("output_bytes", &QueueSettings::output_bytes, &QueueChange::output_bytes);
  visit("cut_off", &QueueSettings::cut_off, &QueueChange::cut_off);
  visit("failed_keys", &QueueSettings::failed_keys, &QueueChange::failed_keys);
  visit("strategy", &QueueSettings::strategy, &QueueChange::strategy);
  visit("log_bytes", &QueueSettings::log_bytes, &QueueChange::log_bytes);
  visit("max_rate_count", &QueueSettings::max_rate_count, &QueueChange::max_rate_count);
  visit("max_rate_period", &QueueSettings::max_rate_period, &QueueChange::max_rate_period);
  visit("max_rate_per_fair_key", &QueueSettings::max_rate_per_fair_key,
        &QueueChange::max_rate_per_fair_key);
  visit("max_rate_per_fair_key_period", &QueueSettings::max_rate_per_fair_key_period,
        &QueueChange::max_rate_per_fair_key_period);
}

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
