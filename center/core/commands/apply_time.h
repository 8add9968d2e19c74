// Advances the ledger's clocks, and runs the deadlines and jobs that are due.
#pragma once

#include "center/core/tables/work.h"

namespace baton::center {

// Advances real time to the given reading of the center's monotonic clock.
void read_clock(Work& work, Millis clock);
// Sets the time of the events of the latest entry.
void date_events(Counters& counters);

SimpleOutcome apply_term_start(Work& work, const TermStart& command);
SimpleOutcome apply_tick(Work& work, const Tick& command);
SimpleOutcome apply_continue(Work& work);

[[nodiscard]] TickPlan plan_ticks(const Tables& tables);
// Returns true if a deadline is due or a job is unfinished.
[[nodiscard]] bool has_work_left(const Tables& tables);

}  // namespace baton::center
