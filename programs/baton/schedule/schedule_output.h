// Prints schedules for `baton schedule`. Tables have the next times in the schedule's zone.
#pragma once

#include "client/schedules.h"
#include "programs/baton/kit/output.h"

namespace baton::commands {

Json schedule_json(const client::ScheduleInfo& info, OutputFormat format);

// The columns of a list, and one row of it.
RowWriter schedule_rows(Output& out, OutputFormat format);
Json schedule_row(const client::ScheduleInfo& info, OutputFormat format);

// Prints a schedule and its runs.
void print_schedule(Output& out, OutputFormat format, const client::ScheduleDetail& found);

}  // namespace baton::commands
