// Applies consumers' operations on their claims, and takes back grants that were not delivered.
#pragma once

#include "center/core/tables/work.h"

namespace baton::center {

OperationsOutcome apply_operations(Work& work, const SessionOperations& command);
SimpleOutcome apply_give_back(Work& work, Sender sender, const GiveBack& command);

}  // namespace baton::center
