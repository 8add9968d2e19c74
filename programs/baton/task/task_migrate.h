// baton task migrate: moves a running task to another agent and says where it went.
#pragma once

#include "programs/baton/kit/program.h"

namespace baton::commands {

void add_task_migrate(Program& program, CLI::App& noun);

}  // namespace baton::commands
