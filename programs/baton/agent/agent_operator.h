// baton agent ls | drain | overload | recover
#pragma once

#include "programs/baton/kit/program.h"

namespace baton::commands {

void add_agent_operator_commands(Program& program, CLI::App& agent);

}  // namespace baton::commands
