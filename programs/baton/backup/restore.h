// The verb `baton backup restore`.
#pragma once

#include "programs/baton/kit/program.h"

namespace baton::commands {

void add_backup_restore(Program& program, CLI::App& noun);

}  // namespace baton::commands
