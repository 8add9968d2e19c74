// Writes to the catalog.
#pragma once

#include "center/core/tables/work.h"

namespace baton::center {

// Fails with conflict if an item has another version, and with too_large if the catalog is full.
SimpleOutcome apply_write_catalog(Work& work, const WriteCatalog& command);
SimpleOutcome apply_move_position(Work& work, const MovePosition& command);

}  // namespace baton::center
