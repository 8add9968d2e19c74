// The checkers S1 to S5 of docs/internals/simulation.md. They compute times and policies by themselves.
#pragma once

#include "tests/sim/cluster/sim_world.h"
#include "tests/sim/schedules/schedule_book.h"

namespace baton::sim {

// Fails the run for the first violation of each schedule. REQUIRES: the book has all runs.
void check_schedules(const ScheduleBook& book, SimWorld& world);

}  // namespace baton::sim
