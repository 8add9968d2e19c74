#include "center/core/decisions/workflows.h"

#include <algorithm>
#include <string>

#include "center/core/decisions/circles.h"
#include "center/core/decisions/inbox.h"
#include "center/core/decisions/task_moves.h"
#include "center/core/tasks/finished_rows.h"
#include "center/core/tasks/task_records.h"
#include "center/core/tasks/transition.h"

namespace baton::center {
namespace {

// The time to live and the wait timeout limit only the wait for the work to begin.
void end_limits_of_start(Tables& tables, const TaskRow& row) {
  if (row.options == kNoSlot) return;
  OptionsRow& options = tables.task_options.edit(row.options);
  options.time_to_live_at_ms = options.wait_timeout_ms = 0;
}

void save_whole(Work& work, const TaskRow& row, const Operation& save) {
  Tables& tables = work.tables;
  if (save.step) release_children(tables, row.task, row.token);
  work.see_checkpoint_freed(row.task);
  if (save.result) {
    const bool steps =
        save.step || save.kind == OperationKind::kSuspend || has_steps(tables, row.task);
    tables.checkpoints[row.task] = {save.result, row.token, steps};
  } else {
    tables.checkpoints.erase(row.task);
  }
}

void save_piece(Work& work, const TaskRow& row, const ResultPlace& place,
                const WorkflowOptions& options) {
  Tables& tables = work.tables;
  std::vector<Piece>& pieces = tables.workflows.rows[row.task].pieces;
  const std::size_t keep = options.keep.value_or(0);
  for (std::size_t i = keep; i < pieces.size(); ++i) work.see_freed(pieces[i].place);
  pieces.resize(keep);
  pieces.push_back({place, row.token});
  end_limits_of_start(tables, row);
  tables.workflows.rows[row.task].forced = false;
  if (options.children_read) release_children(tables, row.task, row.token);
  if (options.cancel_children) pass_cancel_on(tables, row.task);
  take_from_inbox(tables, row.task, options);
}

// Returns true if the operation has been applied before, or a later one of its claim has.
bool is_late(const Tables& tables, const Operation& save) {
  const std::uint64_t* highest = tables.save_numbers.find(save.task);
  return highest != nullptr && save.save_number != 0 && save.save_number <= *highest;
}

// Call this directly before the operation's last transition.
void see_step_failure(Work& work, const Operation& save) {
  if (save.saves() && save.workflow && !save.workflow->step_failure.empty())
    work.see_failure(/*timed_out=*/false, save.workflow->step_failure);
}

}  // namespace

bool save_fits(const Tables& tables, const Operation& save) {
  // A late repetition is ignored, whatever has become of the pieces since.
  if (is_late(tables, save)) return true;
  if (!save.workflow || !save.workflow->keep)
    return !save.checkpoint || tables.workflows[save.task].pieces.empty();
  return save.checkpoint && save.result && tables.checkpoints.find(save.task) == nullptr &&
         save.workflow->keep <= tables.workflows[save.task].pieces.size();
}

void save_claim(Work& work, std::uint32_t slot, const Operation& save) {
  Tables& tables = work.tables;
  TaskRow& row = tables.rows.edit(slot);
  if (is_late(tables, save)) return;
  if (save.save_number != 0) tables.save_numbers[row.task] = save.save_number;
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
  }
  if (save.workflow && save.workflow->keep) {
    save_piece(work, row, save.result, *save.workflow);
  } else {
    save_whole(work, row, save);
  }
  if (save.kind == OperationKind::kSave) see_step_failure(work, save);
  transition(work, row.task, TaskState::kClaimed, Cause::kSaved);
}

void suspend_claim(Work& work, std::uint32_t slot, const Operation& suspend) {
  Tables& tables = work.tables;
  const bool is_new = !is_late(tables, suspend);
  save_claim(work, slot, suspend);
  if (is_new) see_step_failure(work, suspend);
  TaskRow& row = tables.rows.edit(slot);
  if (is_gone(tables, row)) return requeue(work, slot, Cause::kSuspended, Attempt::kTakenBack);
  row.last_end = LastEnd::kPostponed;
  end_limits_of_start(tables, row);
  const std::int64_t until_ms =
      suspend.delay ? work.real_ms() + suspend.delay->count() : Suspension::kNoEnd;
  Suspension wait{until_ms, suspend.signal};
  if (suspend.workflow && suspend.workflow->news)
    wait = {until_ms, suspend.signal, true, suspend.children, *suspend.workflow->news};
  tables.suspensions.insert(row.task, std::move(wait));
  const TaskState next = waiting_state(tables, row.task, facts_of(tables, row.task));
  transition(work, row.task, next, Cause::kSuspended, {.attempt = Attempt::kTakenBack});
  // If its wait is over already, it would otherwise be granted before a tick can end it.
  if (total_is_over(tables, facts_of(tables, suspend.task)))
    kill(work, suspend.task, Cause::kTotalTimeout, kTotalTimeoutReason);
  if (suspend.children) break_circles(work, suspend.task);
}

void skip_wait(Work& work, TaskId task) {
  const Suspension* wait = work.tables.suspensions.find(task);
  if (wait == nullptr || !wait->for_news) return;
  work.tables.workflows.rows[task].ahead_ms +=
      std::max<std::int64_t>(wait->until_ms - work.real_ms(), 0);
}

}  // namespace baton::center
