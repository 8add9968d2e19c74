// Applies an operator's actions on tasks: cancel, redrive, discard, resume, complete and kill.
#pragma once

#include "center/core/tables/work.h"
#include "center/core/tasks/task_facts.h"

namespace baton::center {

// Returns why a dead task cannot be redriven now, or ok.
Status may_redrive(const Tables& tables, TaskId task, const TaskFacts& facts, bool force = false);

// Returns one outcome per task: ok, not_found, unavailable (its manager has not reported it yet) or
// conflict (its state does not allow the action). Cancelling a cancelled task that is still kept,
// or killing a dead one, is ok.
ActOutcome apply_act(Work& work, const ActOn& command);

SimpleOutcome apply_end_death_notice(Work& work, const EndDeathNotice& command);

}  // namespace baton::center
