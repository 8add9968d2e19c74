// The commands that say where the copies of shards are wanted, and which managers are to be emptied.
#pragma once

#include "center/core/tables/work.h"

namespace baton::center {

SimpleOutcome apply_set_replicas(Work& work, const SetReplicas& command);
SimpleOutcome apply_place_copy(Work& work, const PlaceCopy& command);
SimpleOutcome apply_set_manager(Work& work, const SetManager& command);

}  // namespace baton::center
