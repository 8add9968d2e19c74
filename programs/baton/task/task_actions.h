// The verbs of `baton task` that change tasks: cancel, request-cancel, resume, complete, kill, run-now,
// discard, retry, signal and message.
#pragma once

#include "programs/baton/kit/program.h"

namespace baton::commands {

void add_task_actions(Program& program, CLI::App& noun);
void add_task_retry(Program& program, CLI::App& noun);
void add_task_signal(Program& program, CLI::App& noun);
void add_task_message(Program& program, CLI::App& noun);

}  // namespace baton::commands
