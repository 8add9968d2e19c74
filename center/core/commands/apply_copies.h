// The commands about the copies of shards: where they are wanted, who leads, and recovery.
#pragma once

#include "center/core/tables/work.h"

namespace baton::center {

SimpleOutcome apply_set_replicas(Work& work, const SetReplicas& command);
SimpleOutcome apply_place_copy(Work& work, const PlaceCopy& command);
SimpleOutcome apply_recover_shard(Work& work, const RecoverShard& command);
CreatedOutcome apply_lead(Work& work, Sender sender, const Lead& command);

}  // namespace baton::center
