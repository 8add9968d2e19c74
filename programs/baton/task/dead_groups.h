// baton dead groups: counts the dead tasks by function and error, and shows a traceback of each group.
#pragma once

#include "programs/baton/kit/program.h"

namespace baton::commands {

void add_dead_groups(Program& program, CLI::App& noun);

}  // namespace baton::commands
