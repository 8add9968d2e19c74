// What the center knows of the queues that AMQP clients have declared in the catalog.
#pragma once

#include <string>

#include "proto/center.pb.h"

#include "center/core/ledger.h"

namespace baton::center {

[[nodiscard]] bool is_declared(const Ledger& ledger, std::string_view queue);

// Returns the command that removes the queue, together with its item in the catalog if it has one.
// Its bindings become void, and a door sweeps them. Fails with conflict while a client holds it.
Result<v1::Command> plan_queue_removal(const Ledger& ledger, const std::string& queue);

}  // namespace baton::center
