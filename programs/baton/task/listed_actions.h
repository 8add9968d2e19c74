// Commands that act on tasks selected by id, by queue, state and filters, or by their group.
#pragma once

#include <string>

#include "client/task_state.h"
#include "common/base/protocol_enums.h"
#include "programs/baton/kit/program.h"

namespace baton::commands {

struct ListedAction {
  client::TaskState state;  // The state of the tasks that -q selects.
  TaskAction action;
  std::string verb;
  std::string done;            // The outcome to print, such as "redriven".
  bool stores_reason = false;  // With ids, --reason is stored instead of being refused as a filter.
};

// Adds a command that takes ids or -q with filters, and the bulk flags.
void add_listed_action(Program& program, CLI::App& noun, const Program::CommandSpec& command,
                       const ListedAction& action);

}  // namespace baton::commands
