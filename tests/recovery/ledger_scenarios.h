// Recovery scenarios for a center's store.
#pragma once

#include <span>

#include "tests/recovery/ledger_machine.h"

namespace baton::recovery {

std::span<const LedgerMachine::Scenario> ledger_scenarios();

}  // namespace baton::recovery
