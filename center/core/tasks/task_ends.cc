#include "center/core/tasks/task_ends.h"

#include <cstdint>

#include "center/core/tasks/dead_rows.h"
#include "center/core/tasks/finished_rows.h"
#include "center/core/tasks/series.h"
#include "center/core/tasks/task_records.h"

namespace baton::center {
namespace {

// Deletes what only a task that may run again needs.
void forget_life(Tables& tables, TaskId task) {
  if (!tables.checkpoints.empty() && !has_steps(tables, task)) tables.checkpoints.erase(task);
  if (!tables.suspensions.empty()) tables.suspensions.erase(task);
  if (!tables.families.kept.empty())
    release_children(tables, task, tables.counters.newest_token().next());
  if (!tables.signals.empty()) tables.signals.forget(task);
  if (!tables.workflows.rows.empty()) tables.workflows.end(task);
  tables.keys.release(task);
  if (!tables.progress.empty()) tables.progress.erase(task);
  if (!tables.families.families.empty()) tables.families.families.erase(task);
}

// Deletes the task's options row and its references to its fairness key and ordering key.
void forget_options(Work& work, const TaskFacts& facts) {
  Tables& tables = work.tables;
  if (const OptionsRow* options = options_of(tables, facts)) {
    if (options->parent && !origin_of(tables, options->task, {}).parent)
      tables.families.children.erase({options->parent, options->task});
    tables.task_options.remove(facts.options);
  }
  if (facts.fair_key != kNoSlot && --tables.fair_keys.edit(facts.fair_key).tasks == 0)
    tables.fair_keys.remove(facts.fair_key);
  if (facts.order_key != kNoSlot) leave_series(work, facts.order_key);
}

// A finished row has no options, but lists must still find the children of a parent.
void keep_origin(Work& work, TaskId task, const TaskFacts& facts) {
  const OptionsRow* options = options_of(work.tables, facts);
  if (!work.since(Rules::k5) || options == nullptr || !(options->parent || options->retry_of))
    return;
  Origin& origin = work.tables.origins[task];
  origin.parent = options->parent;
  origin.retry_of = options->retry_of;
}

// Lists an awaited child among those that its parent keeps. Returns false for any other task.
bool keep_for_parent(Tables& tables, TaskId task, const TaskFacts& facts, bool stays) {
  const OptionsRow* options = options_of(tables, facts);
  if (options == nullptr || !options->awaited ||
      facts_of(tables, options->parent).has_ended_for_good())
    return false;
  tables.families.kept.insert({options->parent, task}, {tables.counters.newest_token(), stays});
  return true;
}

// `stays` is false if only the task's parent keeps the row.
void keep_finished_row(Work& work, std::uint32_t slot, TaskState state, Cause cause,
                       const ResultPlace& result, bool stays) {
  Tables& tables = work.tables;
  TaskRow& row = tables.rows.edit(slot);
  const TaskFacts facts = facts_of(tables, row.task);
  row.state = state;
  tables.task_index.update(static_cast<unsigned>(state), row.queue, row.task, 1, true);
  row.deadline_ms = work.now_ms();
  if (row.result() != result) work.see_freed(row.result());
  row.set_result(result);
  const QueueSettings& settings = tables.queues[facts.queue].settings;
  row.keeps_payload = settings.keep == KeepFinished::kAll;
  const bool for_retry =
      work.since(Rules::k6) && (cause == Cause::kCancelled || cause == Cause::kCleanedUp);
  const bool for_search = work.since(Rules::k8) && stays && settings.keep_payload_bytes > 0 &&
                          payload_bytes(tables, row.task) <= settings.keep_payload_bytes;
  if (!row.keeps_payload && (for_retry || for_search)) {
    // A payload that can never fit would only push out every result.
    row.keeps_payload = true;
    if (settings.keep_bytes > 0 && finished_bytes(tables, slot) > settings.keep_bytes)
      row.keeps_payload = false;
  }
  keep_origin(work, row.task, facts);
  forget_options(work, facts);
  row.options = row.order_key = row.fair_key = kNoSlot;
  if (is_kept_for_parent(tables, row.task)) {
    ++tables.queues.edit(facts.queue).kept_for_parents;
    return;
  }
  add_finished(tables, slot);
  forget_surplus(work, facts.queue);
}

}  // namespace

void end_for_good(Work& work, TaskId task, const TaskFacts& facts, TaskState state, Cause cause,
                  const ResultPlace& result) {
  forget_life(work.tables, task);
  // A task that is forgotten looks whole, so a killed writer or an unread message counts as a result.
  const bool has_unread = work.tables.workflows.inbox(task).messages > 0;
  const bool has_result = result || has_unread || work.tables.logs.kept_bytes(task) > 0 ||
                          (facts.row != kNoSlot && work.tables.rows[facts.row].writer_killed);
  const QueueSettings& settings = work.tables.queues[facts.queue].settings;
  const bool stays = has_unread && cause == Cause::kDeadTooLong
                         ? settings.keep != KeepFinished::kNone
                         : keeps_row(settings, cause, has_result);
  if (keep_for_parent(work.tables, task, facts, stays) || stays)
    return keep_finished_row(work, make_row(work, task, facts), state, cause, result, stays);
  forget_task(work, task, facts.row, state);
  forget_options(work, facts);
}

void end_as_dead(Work& work, TaskId task, const TaskFacts& facts) {
  TaskRow& row = work.tables.rows.edit(make_row(work, task, facts));
  row.state = TaskState::kDead;
  if (work.since(Rules::k8)) row.deadline_ms = -1 - work.tables.counters.led_ms();
  index_dead(work.tables, task, true);
}

void end_as_quarantined(Work& work, TaskId task, const TaskFacts& facts) {
  Tables& tables = work.tables;
  forget_life(tables, task);
  keep_for_parent(tables, task, facts, /*stays=*/true);
  if (facts.row == kNoSlot) {
    reduce_to_value(tables, task, kNoSlot, TaskValue::quarantined(facts.queue, facts.priority));
  } else {
    TaskRow& row = tables.rows.edit(facts.row);
    row.state = TaskState::kQuarantined;
    row.options = row.order_key = row.fair_key = kNoSlot;
  }
  forget_options(work, facts);
}

void end_as_void(Work& work, TaskId task, const TaskFacts& facts) {
  forget_task(work, task, facts.row, TaskState::kVoid);
  forget_options(work, facts);
}

}  // namespace baton::center
