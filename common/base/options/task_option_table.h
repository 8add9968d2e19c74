// The table of task options. It drives flags, JSON lines, REST, the outbox, schedules, validation,
// feature levels, stored tasks, copies and docs/reference/settings.md. CONTRIBUTING.md says how to
// add a row. Rules that relate several options are in task_option_checks.cc.
#pragma once

#include <array>
#include <cstddef>
#include <string_view>
#include <utility>
#include <variant>

#include "common/base/features.h"
#include "common/base/labels.h"
#include "common/base/options/task_option.h"

namespace baton {
namespace task_option_table {

using namespace value_types;
using O = TaskOptions;

inline constexpr std::array<std::string_view, 3> kPolicyWords = {"fail", "ignore", "wait"};
inline constexpr std::array<std::string_view, 2> kTombstoneWords = {"yes", "no"};
inline constexpr ValueType kPolicy = choice(kPolicyWords, to_scalar(FailurePolicy::kFail));
inline constexpr ValueType kAttempts = count(1, kMaxAttemptsMax);
inline constexpr ValueType kText{ValueKind::kText, 0, kTaskTextBytesMax};
inline constexpr ValueType kKey{ValueKind::kText, 1, kTaskTextBytesMax};
inline constexpr ValueType kTask{ValueKind::kTask};

inline constexpr Since kSinceTitles{5, kTaskSearch, "the options name and max_total_attempts"};
inline constexpr Since kSinceHeaders{6, kTaskHeaders, "headers, and so AMQP"};
inline constexpr Since kSinceBackoff{7, kPostponing, "a task's own backoff"};
inline constexpr Since kSinceLatest{7, kWorkflows, "the option latest"};

inline constexpr std::string_view kRunHasNoParent =
    "a run belongs to no other task, so it has no parent";
inline constexpr std::string_view kRunReplacesNone =
    "--overlap decides what happens while a run is unfinished";

// The rows are in the order of --help.
// clang-format off
inline constexpr auto kRows = std::to_array<TaskOption>({
  {.member = &O::priority, .name = "priority", .key = "priority", .rest = "priority", .tag = 0,
   .type = count(kPriorityMin, kPriorityMax), .help = "higher runs first", .default_value = kPriorityDefault},

  // When the task may start, and how long it may take.
  {.member = &O::delay, .name = "delay", .key = "delay", .rest = "delay", .tag = 0,
   .type = duration(), .help = "make the task ready this long after it is produced",
   .is_inherited = false},
  {.member = &O::not_before, .name = "not_before", .key = "at", .rest = "runAt", .tag = 6,
   .type = kTime, .help = "make the task ready at this time: 2026-12-24T18:00:00Z, or +10m",
   .is_inherited = false, .not_for_runs = "--cron or --every says when a run starts, and --delay postpones it"},
  {.member = &O::time_to_live, .name = "time_to_live", .key = "ttl", .rest = "ttl", .tag = 7,
   .type = duration(), .help = "cancel the task if it is not claimed within this time (time to live)"},
  {.member = &O::attempt_timeout, .name = "attempt_timeout", .key = "attempt_timeout", .rest = "executionTimeout", .tag = 9,
   .type = duration(), .help = "time limit of one attempt"},
  {.member = &O::wait_timeout, .name = "wait_timeout", .key = "wait_timeout", .rest = "waitTimeout", .tag = 8,
   .type = duration(), .help = "the task is dead after being ready this long without a claim"},
  {.member = &O::total_timeout, .name = "total_timeout", .key = "total_timeout", .rest = "totalTimeout", .tag = 10,
   .type = duration(), .help = "the task is dead if unfinished after this long"},
  {.member = &O::soft_total_timeout, .name = "soft_total_timeout", .key = "", .rest = "", .tag = 31,
   .type = kBoolean, .help = "the total timeout stops no running attempt, as AMQP needs for a time to live",
   .since = {7, kSoftTimeouts, "the option soft_total_timeout"}},

  // Retries.
  {.member = &O::max_attempts, .name = "max_attempts", .key = "max_attempts", .rest = "maxAttempts", .tag = 11,
   .type = kAttempts, .help = "the task is dead after this many failures"},
  {.member = &O::max_expiries, .name = "max_expiries", .key = "max_expiries", .rest = "maxExpiries", .tag = 22,
   .type = kAttempts, .help = "the task is dead after this many interrupted attempts, such as expired leases",
   .since = {5, {}, "the option max_expiries"}},
  {.member = &O::max_total_attempts, .name = "max_total_attempts", .key = "max_total_attempts", .rest = "maxTotalAttempts", .tag = 25,
   .type = kAttempts, .help = "the task is dead after this many attempts, failed or interrupted",
   .since = kSinceTitles},
  {.member = &O::backoff_min, .name = "backoff_min", .key = "backoff_min", .rest = "backoffMin", .tag = 32,
   .type = duration(Millis(1)), .help = "the wait after the first failure, instead of the queue's",
   .since = kSinceBackoff},
  {.member = &O::backoff_max, .name = "backoff_max", .key = "backoff_max", .rest = "backoffMax", .tag = 33,
   .type = duration(Millis(1)), .help = "the longest wait after a failure, instead of the queue's",
   .since = kSinceBackoff},

  // Keys. In flags and in REST, the value of `latest` is the ordering key.
  {.member = &O::key, .name = "key", .key = "key", .rest = "requestId", .tag = 12,
   .type = {ValueKind::kBytes, 1, kTaskTextBytesMax}, .help = "idempotency key: repeating it creates no second task",
   .is_inherited = false, .not_for_runs = "each time gets exactly one run without an idempotency key"},
  {.member = &O::order_key, .name = "order_key", .key = "order_key", .rest = "orderKey", .tag = 13,
   .type = kKey, .help = "tasks with the same ordering key run one at a time, in order"},
  {.member = &O::latest, .name = "latest", .key = "latest", .rest = "latest", .tag = 34,
   .type = kBoolean, .help = "an ordering key that also cancels the key's earlier task, unless that has begun",
   .since = kSinceLatest, .is_inherited = false, .not_for_runs = kRunReplacesNone},
  {.member = &O::max_delay, .name = "max_delay", .key = "max_delay", .rest = "maxDelay", .tag = 35,
   .type = duration(), .help = "with --latest: end the delay at most this long after the first replaced task",
   .since = kSinceLatest, .is_inherited = false, .not_for_runs = kRunReplacesNone},
  {.member = &O::fair_key, .name = "fair_key", .key = "fair_key", .rest = "fairKey", .tag = 14,
   .type = kKey, .help = "fairness key, such as a tenant or user; keys share the queue fairly"},
  {.member = &O::fair_weight, .name = "fair_weight", .key = "fair_weight", .rest = "fairWeight", .tag = 15,
   .type = count(1, kWeightMax), .help = "share of this fairness key relative to the others"},

  // What the task is.
  {.member = &O::type, .name = "type", .key = "type", .rest = "taskType", .tag = 16,
   .type = kText, .help = "the kind of task; it is passed to the worker, and selects the agents that can run it"},
  {.member = &O::name, .name = "name", .key = "name", .rest = "taskName", .tag = 24,
   .type = kText, .help = "a human-readable name for the task",
   .since = kSinceTitles, .not_for_runs = "a run is named NAME@TIME"},
  {.member = &O::labels, .name = "labels", .key = "label", .rest = "labels", .tag = 26,
   .type = {ValueKind::kLabels, 0, kTaskLabelsMax}, .help = "only an agent with all these labels gets the task, such as gpu or zone=eu",
   .since = {5, kAgents, "labels"}},
  {.member = &O::headers, .name = "headers", .key = "", .rest = "headers", .tag = 30,
   .type = {ValueKind::kBytes, 0, kHeadersBytesMax}, .help = "up to 192 KiB that travel with the payload, such as AMQP's properties",
   .since = kSinceHeaders},
  {.member = &O::tombstone, .name = "tombstone", .key = "", .rest = "", .tag = 37,
   .type = choice(kTombstoneWords, 1), .help = "whether the task is a tombstone; the manager sets it where the name would mislead",
   .since = {8, kTombstones, "the option tombstone"}, .is_inherited = false, .not_for_runs = "a run deletes no entity"},
  {.member = &O::uid, .name = "uid", .key = "", .rest = "uid", .tag = 38,
   .type = {ValueKind::kText, 1, kUidBytesMax}, .help = "replaces the uid that the cluster gives the task; the packages set it for a gathered child",
   .since = {8, kUids, "the option uid"}, .is_inherited = false, .not_for_runs = "a run takes its uid from the schedule and its time"},

  // Relations to other tasks.
  {.member = &O::after, .name = "after", .key = "after", .rest = "after", .tag = 17,
   .type = {ValueKind::kTasks, 1, kAfterMax}, .help = "run after these tasks have finished; at most 16",
   .is_inherited = false, .not_for_runs = "a run cannot wait for other tasks"},
  {.member = &O::on_failed, .name = "on_failed", .key = "on_failed", .rest = "onFailed", .tag = 18,
   .type = kPolicy, .help = "what this task does if one of its --after tasks or children fails"},
  {.member = &O::parent, .name = "parent", .key = "parent", .rest = "parent", .tag = 19,
   .type = kTask, .help = "make the task a child of this running task; requires --token",
   .is_inherited = false, .not_for_runs = kRunHasNoParent},
  {.member = &O::parent_token, .name = "parent_token", .key = "token", .rest = "parentToken", .tag = 0,
   .type = {ValueKind::kToken, 1}, .help = "the token of the parent's claim",
   .is_inherited = false, .not_for_runs = kRunHasNoParent},
  {.member = &O::with_completion, .name = "with_completion", .key = "with_completion", .rest = "withCompletion", .tag = 0,
   .type = kBoolean, .help = "hide the task until the parent's claim is acked or suspended; otherwise drop it",
   .is_inherited = false, .not_for_runs = kRunHasNoParent},
  {.member = &O::awaited, .name = "awaited", .key = "awaited", .rest = "awaited", .tag = 36,
   .type = kBoolean, .help = "keep this child's outcome for its parent, which does not fail if the child does",
   .since = {7, kWorkflows, "the option awaited"}, .is_inherited = false, .not_for_runs = kRunHasNoParent},
  {.member = &O::over_limit, .name = "over_limit", .key = "", .rest = "overLimit", .tag = 39,
   .type = kBoolean, .help = "store this child even if its queue is full; the packages set it for a child in its parent's queue",
   .since = {8, kMessages, "the option over_limit"}, .is_inherited = false, .not_for_runs = kRunHasNoParent},
  {.member = &O::retry_of, .name = "retry_of", .key = "", .rest = "", .tag = 20,
   .type = kTask, .help = "copy the payload and the unset options of this ended task, as `baton task retry` does",
   .is_inherited = false, .not_for_runs = "a run is no copy of another task"},
});
// clang-format on

// The indexes of the rows, in the order of their tags. This file uses plain loops, because the
// algorithms of std::ranges would add a second of compile time to each file that includes it.
inline constexpr auto kByTag = [] {
  std::array<std::size_t, kRows.size()> indexes{};
  for (std::size_t tag = 0, place = 0; place < indexes.size(); ++tag) {
    for (std::size_t row = 0; row < kRows.size(); ++row)
      if (kRows[row].tag == tag) indexes[place++] = row;
  }
  return indexes;
}();

template <class T>
constexpr const TaskOption* find_row(T TaskOptions::* member) {
  for (const TaskOption& row : kRows)
    if (row.is(member)) return &row;
  return nullptr;
}

template <std::size_t kIndex, class Visit>
[[gnu::always_inline]] inline void visit_if_set(const TaskOptions& options, Visit& visit) {
  constexpr const TaskOption& kRow = kRows[kIndex];
  constexpr auto kMember = std::get<kRow.member.index()>(kRow.member);
  if (!kRow.is_default(options.*kMember)) visit(kRow, options.*kMember);
}

}  // namespace task_option_table

inline constexpr const auto& kTaskOptions = task_option_table::kRows;

// The row of a member of TaskOptions. It does not compile for a member that has no row.
template <auto kMember>
inline constexpr TaskOption kTaskOptionOf = *task_option_table::find_row(kMember);

// Calls visit(row, value) for each option that is set, in the order of the tags. The loop is unrolled,
// so that an option that is not set costs one comparison.
template <class Visit>
void for_each_set_option(const TaskOptions& options, Visit&& visit) {
  using namespace task_option_table;
  [&]<std::size_t... kPlace>(std::index_sequence<kPlace...>) {
    (visit_if_set<kByTag[kPlace]>(options, visit), ...);
  }(std::make_index_sequence<kRows.size()>());
}

}  // namespace baton
