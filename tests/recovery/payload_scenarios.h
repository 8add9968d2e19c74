// Recovery scenarios for a manager's store.
#pragma once

#include <span>

#include "tests/recovery/payload_machine.h"

namespace baton::recovery {

std::span<const PayloadMachine::Scenario> payload_scenarios();

}  // namespace baton::recovery
