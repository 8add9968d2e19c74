// baton exchange import: takes over the exchanges, queues and bindings of a RabbitMQ.
#pragma once

#include "programs/baton/kit/program.h"

namespace baton::commands {

void add_exchange_import(Program& program, CLI::App& noun);

}  // namespace baton::commands
