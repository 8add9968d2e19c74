#include "center/core/commands/apply_restore.h"

#include <algorithm>

#include "center/core/commands/apply_copies.h"
#include "center/core/commands/apply_members.h"
#include "common/base/generations.h"

namespace baton::center {
namespace {

bool fits_ledger(Work& work, const RestoreBackup& command) {
  const MemberTable& members = work.tables.members;
  const auto is_known = [&](const RestoredShard& restored) {
    const std::uint32_t slot = members.find_by_store(restored.store);
    return find_kept(work.tables, restored.shard) != nullptr && slot != MemberTable::kNoManager &&
           !members.manager(slot).removed;
  };
  const auto is_listed = [&](const Shard& shard) {
    return shard.removed ||
           std::ranges::binary_search(command.shards, shard.id, {}, &RestoredShard::shard);
  };
  return work.tables.counters.lineage.start_of(work.index()).first == work.index() &&
         predates(members.last_shard(), work.tables.counters.generation) &&
         std::ranges::all_of(command.shards, is_known) &&
         std::ranges::all_of(members.shards(), is_listed);
}

// The shard becomes a group of one, whatever was happening to its copies.
void place_restored(Work& work, const RestoredShard& restored, bool continues_topics) {
  Tables& tables = work.tables;
  Shard& shard = *find_kept(tables, restored.shard);
  const bool was_recovering = shard.group.recovers_from != 0;
  const Offset end =
      was_recovering ? std::min(restored.end, shard.group.recovery_end) : restored.end;
  ShardGroup& group = shard.group = {};
  group.led_in = tables.counters.generation;
  group.last_copy = copy_ids_of(group.led_in) + 1;
  group.copies = {{group.last_copy, restored.store, true, true, true}};
  group.leader = tables.members.find_by_store(restored.store);
  // That life is over, so no task is granted before the copy has sent its `lead`.
  group.led_by = tables.members.last_incarnation();
  shard.epoch = std::max(shard.epoch, Epoch(1));
  shard.durable_end = end;
  if (is_topic_shard(shard.id))
    shard.sealed |= was_recovering || !continues_topics;
  else if (!shard.sealed || end < shard.missing_from)
    seal_shard(work, shard, end);
}

}  // namespace

SimpleOutcome apply_restore_backup(Work& work, const RestoreBackup& command) {
  if (!fits_ledger(work, command))
    return {{ErrorCode::kConflict, "the restore does not fit the ledger"}};
  Counters& counters = work.tables.counters;
  MemberTable& members = work.tables.members;
  counters.cluster = command.cluster;
  counters.replicas = 1;
  for (const RestoredShard& shard : command.shards)
    place_restored(work, shard, command.continues_topics);
  for (std::uint32_t slot = 0; slot < members.managers().size(); ++slot) {
    Manager& manager = members.manager(slot);
    manager.address.clear();
    manager.draining = false;
    if (std::ranges::count(command.shards, manager.store, &RestoredShard::store) > 0)
      members.add_shard(slot,
                        std::max(members.last_shard().next(), first_shard_of(counters.generation)));
    else if (!manager.removed)
      apply_remove(work, {manager.name});
  }
  return {};
}

}  // namespace baton::center
