// Series: the tasks of one ordering key. The holder of the key may run; the others wait behind it.
// Nothing here changes the state of a task: the caller unblocks a new holder.
//
// A redriven task joins the end, perhaps behind a task that waits for it. So a task that is blocked by
// `after` lets older redriven tasks pass when its turn comes.
//
// A task that stops waiting leaves a stale entry behind. Stale entries are skipped at the front, and
// swept out when they outnumber the live ones. Both count against the budget of the entry.
#pragma once

#include <cstdint>

#include "center/core/tables/work.h"

namespace baton::center {

// Returns the oldest redriven task that waits for the key, or no task.
TaskId oldest_redriven(const Tables& tables, std::uint32_t order_key);
// Returns true if `task` was redriven, and `other` of the same key lets it pass.
bool may_pass(const Tables& tables, TaskId task, TaskId other);
// Returns true if `task` was redriven and waits behind `holder`, which is blocked by `after`.
bool is_redriven_behind(const Tables& tables, TaskId task, TaskId holder);
// Gives the key to a redriven task, whose entry in the series becomes stale. A holder goes back to the front.
void pass_holder(Tables& tables, std::uint32_t order_key, TaskId task);
// Returns false for a stale entry: the task has ended, or was redriven to another place.
bool waits_for_key(const Tables& tables, std::uint32_t order_key, TaskId task,
                   TaskSeries::Place place);
// Gives the task the key if it is free or the holder lets it pass, and otherwise appends it to the series.
void join_series(Work& work, std::uint32_t order_key, TaskId task);

// If `holder` holds the key, passes it to the next task that waits and returns that task; otherwise
// returns no task. If the budget runs out first, a job finds the next holder (series_jobs.h).
[[nodiscard]] TaskId pass_key(Work& work, std::uint32_t order_key, TaskId holder);

// Drops one task's reference to the key. The last one deletes the key.
// REQUIRES: the task neither holds the key nor waits for it.
void leave_series(Work& work, std::uint32_t order_key);

// Gives a free key to the first task that still waits, if any. Returns false if the budget ran out.
bool choose_holder(Work& work, std::uint32_t order_key);

// Removes the stale entries starting at `from`, and advances it. Returns false if the budget ran out.
bool sweep_series(Work& work, std::uint32_t order_key, TaskSeries::Place& from);
// Forgets the job of sweeping the key's series, if there is one.
void end_sweep(Tables& tables, std::uint32_t order_key);

}  // namespace baton::center
