// baton task logs: prints or follows what a task writes to standard output and error.
#pragma once

#include "programs/baton/kit/program.h"

namespace baton::commands {

void add_task_logs(Program& program, CLI::App& noun);

}  // namespace baton::commands
