#include "center/core/tasks/task_records.h"

#include <string>

#include "center/core/tasks/task_logs.h"

namespace baton::center {

std::uint32_t make_row(Work& work, TaskId task, const TaskFacts& facts) {
  if (facts.row != kNoSlot) return facts.row;
  TaskFacts known = facts;
  if (known.mortal_at_ms != 0) make_options(work, task, known);
  TaskRow row;
  row.task = task;
  row.queue = known.queue;
  row.priority = static_cast<std::uint8_t>(known.priority);
  row.state = known.state;
  row.options = known.options;
  row.order_key = known.order_key;
  row.fair_key = known.fair_key;
  const std::uint32_t slot = work.tables.rows.add(row);
  work.tables.members.shard(task.shard()).tasks.set(task.offset(), TaskValue::row(slot));
  return slot;
}

void make_options(Work& work, TaskId task, TaskFacts& facts) {
  OptionsRow options;
  options.task = task;
  options.state = facts.state;
  options.limits = shared_options_of(work.tables, task).limits;
  options.time_to_live_at_ms = facts.mortal_at_ms;
  options.order_key = facts.order_key;
  options.fair_key = facts.fair_key;
  if (facts.row == kNoSlot) {
    options.ready_at_ms = facts.ready_at_ms;
    options.has_delay = facts.has_delay;
  }
  facts.options = work.tables.task_options.add(options);
  facts.mortal_at_ms = 0;
  if (facts.row != kNoSlot) work.tables.rows.edit(facts.row).options = facts.options;
}

void reduce_to_value(Tables& tables, TaskId task, std::uint32_t row, TaskValue value) {
  tables.members.shard(task.shard()).tasks.set(task.offset(), value);
  if (row != kNoSlot) tables.rows.remove(row);
}

void set_reason(Work& work, TaskId task, std::string_view reason, std::string_view fingerprint) {
  if (reason.empty()) return;
  Reason& stored = work.tables.reasons[task];
  work.tables.reason_bytes -= stored.bytes();
  stored = {std::string(reason.substr(0, kReasonBytesMax)),
            std::string(work.since(Rules::k8) ? fingerprint : "")};
  work.tables.reason_bytes += stored.bytes();
}

void replace_reason(Work& work, TaskId task, std::string_view reason) {
  if (reason.empty()) forget_reason(work.tables, task);
  set_reason(work, task, reason);
}

void forget_reason(Tables& tables, TaskId task) {
  if (const Reason* stored = tables.reasons.empty() ? nullptr : tables.reasons.find(task)) {
    tables.reason_bytes -= stored->bytes();
    tables.reasons.erase(task);
  }
}

void forget_task(Work& work, TaskId task, std::uint32_t row, TaskState state) {
  Tables& tables = work.tables;
  // A forgotten task looks done, so its idempotency key has to remember the cancellation.
  if (state == TaskState::kCancelled && work.since(Rules::k5)) tables.keys.forget_cancelled(task);
  forget_log(work, task);
  work.see_checkpoint_freed(task);
  if (row != kNoSlot) work.see_freed(tables.rows[row].result());
  if (row != kNoSlot && tables.rows[row].keeps_payload)
    work.see_payloads_freed(task, 1, payload_bytes(tables, task));
  if (!tables.checkpoints.empty() && has_steps(tables, task)) tables.checkpoints.erase(task);
  if (state == TaskState::kVoid) tables.signals.forget(task);
  if (!tables.workflows.rows.empty()) tables.workflows.forget(task);
  forget_reason(tables, task);
  if (const Origin* origin = tables.origins.empty() ? nullptr : tables.origins.find(task)) {
    tables.families.children.erase({origin->parent, task});
    tables.origins.erase(task);
  }
  if (!tables.titles.empty()) tables.titles.release(title_number(tables, task));
  const TaskState kept = row == kNoSlot ? TaskState::kNone : tables.rows[row].state;
  if (kept == TaskState::kDone || kept == TaskState::kCancelled)
    tables.task_index.update(static_cast<unsigned>(kept), tables.rows[row].queue, task, 1, false);
  reduce_to_value(tables, task, row, TaskValue());
}

}  // namespace baton::center
