// The commands about the copies of shards: who leads, and recovery.
#pragma once

#include "center/core/tables/work.h"

namespace baton::center {

// Returns the shard of tasks or the topic, or null if it is unknown or was removed.
Shard* find_kept(Tables& tables, ShardId id);

SimpleOutcome apply_recover_shard(Work& work, const RecoverShard& command);
CreatedOutcome apply_lead(Work& work, Sender sender, const Lead& command);

}  // namespace baton::center
