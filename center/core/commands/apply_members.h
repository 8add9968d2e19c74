// Applies the commands about managers and their shards.
#pragma once

#include "center/core/tables/work.h"

namespace baton::center {

EnrollOutcome apply_enroll(Work& work, const Enroll& command);
RegisterOutcome apply_register(Work& work, const Register& command);
SimpleOutcome apply_report(Work& work, const Report& command);
SimpleOutcome apply_shard_offline(Work& work, const ShardOffline& command);
SimpleOutcome apply_seal(Work& work, Sender sender, const Seal& command);
SimpleOutcome apply_remove(Work& work, const Remove& command);
SimpleOutcome apply_quarantine(Work& work, Sender sender, const Quarantine& command);

// Continues to quarantine the missing tasks of sealed and removed shards, within the budget.
void continue_seals(Work& work);

// Takes every manager offline and begins to end all claims. A manager comes back with a new shard.
void begin_generation(Work& work, Generation generation);
// Returns true while claims of an earlier generation are left. Then there are no others.
bool has_old_claims(const Tables& tables);
// Continues to end those claims, within the budget.
void end_old_claims(Work& work);

// Checks whether the shard has reported everything it had when it last registered. If so, forgets
// the moved producer numbers that no shard can report again.
void note_caught_up(Tables& tables, Shard& shard);

// Declares the owner's life over, unless it is.
void end_life(Work& work, Shard& shard);
// Quarantines the tasks from `end` on, and those from `others_from` to created_hi if that is set.
void seal_shard(Work& work, Shard& shard, Offset end, Offset others_from = {});
// Gives a shard up for good. continue_seals() quarantines its unfinished tasks.
void drop_shard(Tables& tables, Shard& shard);

}  // namespace baton::center
