#include "center/core/tasks/task_facts.h"

#include <algorithm>

namespace baton::center {
namespace {

TaskFacts facts_of_row(const Tables& tables, std::uint32_t slot) {
  const TaskRow& row = tables.rows[slot];
  TaskFacts facts;
  facts.state = row.state;
  facts.queue = row.queue;
  facts.priority = row.priority;
  facts.row = slot;
  facts.options = row.options;
  facts.order_key = row.order_key;
  facts.fair_key = row.fair_key;
  if (row.state == TaskState::kDelayed) facts.ready_at_ms = row.deadline_ms;
  return facts;
}

TaskState suspended_state(const Tables& tables, TaskId task, const Suspension& wait) {
  if (wait.is_for_children()) {
    const Family* family = tables.families.families.find(task);
    if (family == nullptr || family->open + family->pending == 0) return TaskState::kReady;
  }
  if (wait.for_news ? tables.workflows[task].news > wait.news
                    : tables.signals.has(task, wait.signal))
    return TaskState::kReady;
  if (wait.until_ms == Suspension::kNoEnd) return TaskState::kBlocked;
  return wait.until_ms > tables.counters.real_ms ? TaskState::kDelayed : TaskState::kReady;
}

}  // namespace

TaskFacts facts_of(const Tables& tables, TaskId task) {
  const TaskPages& pages = tables.members.shard(task.shard()).tasks;
  const Offset offset = task.offset();
  const TaskValue value = pages.get(offset);
  if (value.kind() == TaskValue::Kind::kRow) return facts_of_row(tables, value.row_slot());
  TaskFacts facts;
  if (value.finished()) {
    facts.state = TaskState::kDone;
    return facts;
  }
  facts.state = TaskState::kReady;
  facts.queue = value.queue();
  facts.priority = value.priority();
  switch (value.kind()) {
    case TaskValue::Kind::kFinished:
    case TaskValue::Kind::kRow:
    case TaskValue::Kind::kReady:
      break;
    case TaskValue::Kind::kQuarantined:
      facts.state = TaskState::kQuarantined;
      break;
    case TaskValue::Kind::kNotBefore:
    case TaskValue::Kind::kDelayed:
      facts.state = TaskState::kDelayed;
      facts.has_delay = value.kind() == TaskValue::Kind::kDelayed;
      facts.ready_at_ms = pages.time(offset, value.kind());
      break;
    case TaskValue::Kind::kMortal:
      facts.mortal_at_ms = pages.time(offset, value.kind());
      break;
    case TaskValue::Kind::kQueued:
      facts.state = TaskState::kBlocked;
      facts.order_key = pages.extra(offset);
      break;
    case TaskValue::Kind::kOrdered:
      facts.order_key = pages.extra(offset);
      break;
    case TaskValue::Kind::kFair:
      facts.fair_key = pages.extra(offset);
      break;
    case TaskValue::Kind::kOptions: {
      facts.options = pages.extra(offset);
      const OptionsRow& options = tables.task_options[facts.options];
      facts.state = options.state;
      facts.order_key = options.order_key;
      facts.fair_key = options.fair_key;
      facts.ready_at_ms = options.ready_at_ms;
      facts.has_delay = options.has_delay;
      break;
    }
  }
  if (value.has_time()) {
    const TaskKey key = pages.key(offset);
    facts.order_key = key.order_key();
    facts.fair_key = key.fair_key();
  }
  return facts;
}

const Shard* absent_checkpoint_shard(const Tables& tables, TaskId task) {
  const MemberTable& members = tables.members;
  const Checkpoint* saved = tables.checkpoints.find(task);
  if (saved == nullptr || !members.is_available(members.shard(task.shard()))) return nullptr;
  const Shard* shard = members.find_shard(saved->place.shard);
  return shard == nullptr || members.is_available(*shard) ? nullptr : shard;
}

std::pair<Millis, Millis> backoff_limits(const TaskLimits& own, const QueueSettings& settings) {
  const Millis min(own.backoff_min_ms);
  return {min != Millis(0) ? min : settings.backoff_min, own.backoff_max_ms != 0
                                                             ? Millis(own.backoff_max_ms)
                                                             : std::max(settings.backoff_max, min)};
}

Millis age_of(const Tables& tables, TaskId task) {
  const Counters& now = tables.counters;
  const WallTime stored = tables.members.shard(task.shard()).tasks.created(task.offset());
  if (stored.ms <= 0) return Millis(0);
  return Millis(std::max(now.calendar_at(now.real_ms), stored).ms - stored.ms);
}

Origin origin_of(const Tables& tables, TaskId task, const TaskFacts& facts) {
  if (const OptionsRow* options = options_of(tables, facts); options != nullptr)
    return {options->parent, options->retry_of};
  const Origin* kept = tables.origins.find(task);
  return kept == nullptr ? Origin() : *kept;
}

TaskId last_replacement(const Tables& tables, TaskId task) {
  for (std::size_t i = 0; i < kBatchItemsMax && replacement_of(tables, task); ++i)
    task = replacement_of(tables, task);
  return task;
}

TaskId newer_task(const Tables& tables, TaskId task) {
  const Origin* origin = tables.origins.find(task);
  if (origin == nullptr)
    origin = tables.origins.find(origin_of(tables, task, facts_of(tables, task)).retry_of);
  return origin == nullptr ? TaskId() : origin->newer;
}

bool is_overtaken(const Tables& tables, TaskId task, const TaskFacts& facts) {
  return facts.state == TaskState::kDead && facts.order_key != kNoSlot &&
         !is_acked(tables, facts) && tables.order_keys[facts.order_key].holder != task &&
         newer_task(tables, task);
}

bool is_lost(const Tables& tables, TaskId task, const TaskFacts& facts) {
  return (facts.waits() || facts.state == TaskState::kHeld) && !is_acked(tables, facts) &&
         tables.members.shard(task.shard()).removed;
}

TaskState waiting_state(const Tables& tables, TaskId task, const TaskFacts& facts) {
  const OptionsRow* options = options_of(tables, facts);
  const bool holds =
      facts.order_key == kNoSlot || tables.order_keys[facts.order_key].holder == task;
  if (!holds || (options != nullptr && options->after_open > 0)) return TaskState::kBlocked;
  if (const Suspension* wait = tables.suspensions.find(task))
    return suspended_state(tables, task, *wait);
  const std::int64_t now_ms =
      facts.has_delay ? tables.counters.real_ms : tables.counters.calendar.ms;
  const bool early = facts.row == kNoSlot && facts.ready_at_ms > now_ms;
  return early ? TaskState::kDelayed : TaskState::kReady;
}

}  // namespace baton::center
