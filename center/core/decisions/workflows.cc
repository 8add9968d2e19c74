#include "center/core/decisions/workflows.h"

#include <algorithm>
#include <string>

#include "center/core/decisions/circles.h"
#include "center/core/decisions/task_moves.h"
#include "center/core/tasks/finished_rows.h"
#include "center/core/tasks/history.h"
#include "center/core/tasks/task_records.h"
#include "center/core/tasks/transition.h"

namespace baton::center {

void save_claim(Work& work, std::uint32_t slot, const Operation& save) {
  Tables& tables = work.tables;
  TaskRow& row = tables.rows.edit(slot);
  if (save.save_number != 0) {
    std::uint64_t& highest = tables.save_numbers[row.task];
    if (save.save_number <= highest) return;
    highest = save.save_number;
  }
  if (row.last_end == LastEnd::kAgentLost) row.last_end = LastEnd::kOther;
  if (save.percent || !save.progress.empty()) {
    Progress& progress = tables.progress[row.task];
    if (save.percent) progress.percent = std::min(*save.percent, 100U);
    progress.text = save.progress.substr(0, kTaskTextBytesMax);
  }
  if (!save.checkpoint) return;
  if (save.step) {
    row.failures = row.expiries = 0;
    forget_reason(tables, row.task);
    work.effects.stepped.push_back(row.queue);
    release_children(tables, row.task, row.token);
  }
  work.see_checkpoint_freed(row.task);
  if (save.result) {
    const bool steps =
        save.step || save.kind == OperationKind::kSuspend || has_steps(tables, row.task);
    tables.checkpoints[row.task] = {save.result, row.token, steps};
  } else {
    tables.checkpoints.erase(row.task);
  }
  transition(work, row.task, TaskState::kClaimed, Cause::kSaved);
}

void suspend_claim(Work& work, std::uint32_t slot, const Operation& suspend) {
  Tables& tables = work.tables;
  save_claim(work, slot, suspend);
  TaskRow& row = tables.rows.edit(slot);
  if (is_gone(tables, row)) return requeue(work, slot, Cause::kSuspended, Attempt::kTakenBack);
  row.last_end = LastEnd::kPostponed;
  if (row.options != kNoSlot) {
    // These two limit only the wait for the work to begin.
    OptionsRow& options = tables.task_options.edit(row.options);
    options.time_to_live_at_ms = options.wait_timeout_ms = 0;
  }
  const std::int64_t until_ms =
      suspend.delay ? work.real_ms() + suspend.delay->count() : Suspension::kNoEnd;
  tables.suspensions.insert(row.task, {until_ms, suspend.signal});
  const TaskState next = waiting_state(tables, row.task, facts_of(tables, row.task));
  transition(work, row.task, next, Cause::kSuspended, {.attempt = Attempt::kTakenBack});
  // If its wait is over already, it would otherwise be granted before a tick can end it.
  if (total_is_over(tables, facts_of(tables, suspend.task)))
    kill(work, suspend.task, Cause::kTotalTimeout, kTotalTimeoutReason);
  if (suspend.children) break_circles(work, suspend.task);
}

Status send_signal(Work& work, TaskId task, const TaskFacts& facts, const Signal& signal) {
  Tables& tables = work.tables;
  if (Status valid = validate_signal(signal); !valid.ok()) return valid;
  if (facts.has_ended_for_good() || is_acked(tables, facts)) {
    const std::string state(facts.has_ended_for_good() ? to_string(facts.state) : "acked");
    return {ErrorCode::kConflict, "the task is " + state + ", so it takes no signal"};
  }
  if (tables.signals.has(task, signal.name)) return {};
  if (tables.signals.of(task).size() >= kSignalsPerTaskMax)
    return {ErrorCode::kTooLarge, "the task already has 32 signals, which is the limit"};
  if (!tables.signals.has_room_for(signal)) {
    return {ErrorCode::kRetryLater,
            "the cluster keeps 256 MiB of signals, which is the limit: finish, cancel or discard "
            "tasks that have some"};
  }
  tables.signals.add(task, signal);
  record_transition(
      work, {task, 1, TaskState::kNone, TaskState::kNone, Cause::kSignal, {}, {}, facts.queue});
  work.effects.signals.push_back({work.effects.transitions.size() - 1, task, signal.name});
  const Suspension* wait = tables.suspensions.find(task);
  if (wait != nullptr && wait->signal == signal.name && facts.waits())
    unblock(work, task, Cause::kSignalled);
  return {};
}

}  // namespace baton::center
