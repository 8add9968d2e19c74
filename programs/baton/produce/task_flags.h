// The flags that set task options.
#pragma once

#include <CLI/CLI.hpp>

#include "programs/baton/produce/task_option_text.h"

namespace baton::commands {

// Adds a flag per option that fills `options`.
void add_task_flags(CLI::App& command, TaskOptions& options);

}  // namespace baton::commands
