// baton task history: prints the state changes of a task.
#pragma once

#include "programs/baton/kit/program.h"

namespace baton::commands {

void add_task_history(Program& program, CLI::App& noun);

}  // namespace baton::commands
