#include "center/core/decisions/task_creation.h"

#include <algorithm>

#include "center/core/decisions/circles.h"
#include "center/core/decisions/family.h"
#include "center/core/decisions/task_moves.h"
#include "center/core/tasks/rates.h"
#include "center/core/tasks/series.h"
#include "center/core/tasks/task_records.h"
#include "center/core/tasks/transition.h"
#include "common/base/generations.h"

namespace baton::center {
namespace {

void append(Work& work, Shard& shard, std::uint64_t count, TaskValue value, WallTime created) {
  Counters& counters = work.tables.counters;
  shard.tasks.append(count, value, counters.created + 1, created, counters.rules);
  counters.created += count;
}

TaskLimits limits_in(const TaskOptions& options) {
  return {options.attempt_timeout.count(),
          options.backoff_min.count(),
          options.backoff_max.count(),
          options.max_attempts,
          options.max_expiries,
          options.max_total_attempts};
}

// Gives a title to the `count` tasks that were just appended.
void give_title(Work& work, Shard& shard, std::uint64_t count, const TaskOptions& options) {
  TitleTable& titles = work.tables.titles;
  const Offset first(shard.created_hi().value() - count);
  const std::uint32_t title =
      titles.intern(options, work.since(Rules::k8) ? limits_in(options) : TaskLimits(),
                    shard.tasks.title(Offset(first.value() - 1)));
  titles.use(title, count);
  shard.tasks.set_title(first, count, title);
}

NewTasks new_run(std::uint64_t count, QueueId queue, std::uint32_t priority) {
  return {.facts = {.queue = queue, .priority = priority},
          .is_run = true,
          .count = static_cast<std::uint32_t>(count)};
}

// Converts the task's timeout, or else its queue's, to a deadline in lease time. 0 means never.
std::int64_t in_lease(const Work& work, Millis stated, Millis of_queue) {
  const Millis span = stated == Millis(0) ? of_queue : stated;
  return span == Millis(0) ? 0 : work.now_ms() + span.count();
}

// Returns true if the task has an option that only an options row can store.
bool wants_options(const Work& work, const TaskOptions& options, const QueueSettings& settings) {
  return options.wait_timeout + settings.wait_timeout != Millis(0) ||
         options.total_timeout + settings.total_timeout != Millis(0) ||
         (!work.since(Rules::k8) && limits_in(options) != TaskLimits()) || !options.after.empty() ||
         options.parent || options.retry_of || options.on_failed != FailurePolicy::kDefault;
}

void fill_options(Work& work, const TaskOptions& options, const QueueSettings& settings,
                  OptionsRow& row) {
  const Millis wait =
      options.wait_timeout == Millis(0) ? settings.wait_timeout : options.wait_timeout;
  row.time_to_live_at_ms = in_lease(work, options.time_to_live, settings.time_to_live);
  row.total_at_ms = in_lease(work, options.total_timeout, settings.total_timeout);
  row.soft_total = options.soft_total_timeout && work.since(Rules::k7);
  row.wait_timeout_ms = wait.count();
  row.limits = limits_in(options);
  row.on_failed = options.on_failed;
  row.unborn = options.with_completion;
  row.awaited = options.awaited;
  row.parent = options.parent;
  row.parent_token = options.parent_token;
  row.retry_of = options.retry_of;
}

std::uint32_t name_order_key(Tables& tables, QueueId queue, const TaskOptions& options) {
  if (options.order_key.empty() && !tables.queues[queue].settings.ordered) return kNoSlot;
  const std::uint32_t slot = tables.order_keys.intern(queue, options.order_key);
  ++tables.order_keys.edit(slot).tasks;
  return slot;
}

std::uint32_t name_fair_key(Work& work, QueueId queue, const TaskOptions& options) {
  Tables& tables = work.tables;
  if (options.fair_key.empty()) return kNoSlot;
  const std::uint32_t slot = tables.fair_keys.intern(queue, options.fair_key);
  FairKey& key = tables.fair_keys.edit(slot);
  ++key.tasks;
  key.weight = std::max(options.fair_weight, 1U);
  if (key.tasks == 1 && !tables.rates.meters.empty()) update_rate(work, {queue, key.name});
  return slot;
}

// Cancels the key's replaceable task in favour of the new one, and applies `max_delay` to the new `facts`.
void replace_earlier(Work& work, TaskId task, const TaskOptions& options, TaskFacts& facts) {
  Tables& tables = work.tables;
  const TaskId older = tables.order_keys[facts.order_key].newest;
  if (older && !facts_of(tables, older).has_ended_for_good()) tables.origins[older].newer = task;
  const TaskId earlier = task_to_replace(tables, facts.order_key, options.after);
  if (earlier) {
    tables.origins[earlier].replaced_by = task;
    cancel(work, earlier, Cause::kReplaced, "");
  }
  OrderKey& key = tables.order_keys.edit(facts.order_key);
  if (work.since(Rules::k8)) key.newest = task;
  key.replaceable = task;
  if (!earlier) key.replacing_since_ms = work.real_ms();
  if (options.max_delay == Millis(0)) return;
  const std::int64_t latest_ms = key.replacing_since_ms + options.max_delay.count();
  facts.ready_at_ms = std::min(facts.ready_at_ms, latest_ms);
  // Each replacement joins the end of the queue. In a backlog, a steady stream would never reach the front.
  if (latest_ms <= work.real_ms()) facts.priority = std::min(facts.priority + 1, kPriorityMax);
}

}  // namespace

TaskId task_to_replace(const Tables& tables, std::uint32_t key, const std::vector<TaskId>& after) {
  const TaskId earlier = key == kNoSlot ? TaskId() : tables.order_keys[key].replaceable;
  if (!earlier || is_lost(tables, earlier, facts_of(tables, earlier))) return {};
  const bool waits_for_nothing = after.empty() && tables.order_keys[key].series().empty();
  if (tables.counters.rules < Rules::k8 || waits_for_nothing) return earlier;
  // These tasks would wait for the new one, so the new one must not wait for any of them.
  const std::optional<std::set<TaskId>> waiters = waiters_of(tables, earlier);
  if (!waiters) return {};
  const auto has_key = [&](TaskId other) { return facts_of(tables, other).order_key == key; };
  const auto waits = [&](TaskId other) {
    return waiters->contains(last_replacement(tables, other));
  };
  const bool circle = std::ranges::any_of(*waiters, has_key) || std::ranges::any_of(after, waits);
  return circle ? TaskId() : earlier;
}

void create_ready(Work& work, Shard& shard, std::uint64_t count, QueueId queue,
                  std::uint32_t priority, const TaskOptions& options, std::uint32_t bytes,
                  WallTime created) {
  const TaskId first(shard.id, shard.created_hi());
  append(work, shard, count, TaskValue::ready(queue, priority), created);
  shard.tasks.set_payload_bytes(first.offset(), count, bytes);
  give_title(work, shard, count, options);
  const NewTasks run = new_run(count, queue, priority);
  transition(work, first, TaskState::kReady, Cause::kCreated, {.created = &run});
}

void create_task(Work& work, Shard& shard, QueueId queue, std::uint32_t priority,
                 const TaskOptions& options, std::uint32_t bytes, WallTime created) {
  Tables& tables = work.tables;
  const TaskId task(shard.id, shard.created_hi());
  // The value is a placeholder that keeps the page alive until transition() stores the real one.
  append(work, shard, 1, TaskValue::ready(queue, priority), created);
  shard.tasks.set_payload_bytes(task.offset(), 1, bytes);
  give_title(work, shard, 1, options);

  NewTasks added;
  TaskFacts& facts = added.facts;
  facts.queue = queue;
  facts.priority = priority;
  facts.order_key = name_order_key(tables, queue, options);
  facts.fair_key = name_fair_key(work, queue, options);
  facts.has_delay = options.delay > Millis(0);
  facts.ready_at_ms =
      facts.has_delay ? work.real_ms() + options.delay.count() : options.not_before.ms;
  // After a restore, older shards report again in any order, so nobody knows which task was the last.
  if (options.latest && !predates(shard.id, tables.counters.generation))
    replace_earlier(work, task, options, facts);
  const QueueSettings& settings = tables.queues[queue].settings;
  if (wants_options(work, options, settings)) {
    make_options(work, task, facts);
    OptionsRow& row = tables.task_options.edit(facts.options);
    fill_options(work, options, settings, row);
    join_family(work, task, options, row);
  } else {
    facts.mortal_at_ms = in_lease(work, options.time_to_live, settings.time_to_live);
  }
  // A pending child joins its series only when its parent is acked.
  const bool pending = facts.options != kNoSlot && options.with_completion;
  if (!pending && facts.order_key != kNoSlot) join_series(work, facts.order_key, task);
  const TaskState state = pending ? TaskState::kPending : waiting_state(tables, task, facts);
  transition(work, task, state, Cause::kCreated, {.created = &added});
  if (!options.after.empty()) tell_failed(work, task, options);
  if (options.parent) break_circles(work, task);
}

void create_void(Work& work, Shard& shard, std::uint64_t count, WallTime created, Cause cause) {
  const TaskId first(shard.id, shard.created_hi());
  append(work, shard, count, TaskValue(), created);
  const NewTasks run = new_run(count, QueueId(), 0);
  transition(work, first, TaskState::kVoid, cause, {.created = &run});
}

void create_quarantined(Work& work, Shard& shard, std::uint64_t count, QueueId queue,
                        std::uint32_t priority, WallTime created) {
  const TaskId first(shard.id, shard.created_hi());
  append(work, shard, count, TaskValue::quarantined(queue, priority), created);
  shard.tasks.set_title(first.offset(), count, TitleTable::kNone);
  for (std::uint64_t i = 0; i < count; ++i) {
    set_reason(work, TaskId(first.value() + i), "its payload was damaged before it was reported");
  }
  const NewTasks run = new_run(count, queue, priority);
  transition(work, first, TaskState::kQuarantined, Cause::kDamaged, {.created = &run});
}

}  // namespace baton::center
