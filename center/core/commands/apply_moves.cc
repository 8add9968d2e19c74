#include "center/core/commands/apply_moves.h"

#include <algorithm>
#include <string>

#include "center/core/commands/apply_copies.h"
#include "common/base/generations.h"

namespace baton::center {
namespace {

Status copies_changed() { return {ErrorCode::kConflict, "the copies have changed meanwhile"}; }

bool takes_copies(const MemberTable& members, StoreId store) {
  const std::uint32_t slot = members.find_by_store(store);
  return slot != MemberTable::kNoManager && !members.manager(slot).removed &&
         !members.manager(slot).draining;
}

// A topic whose first `lead` the ledger has not accepted has no event, and can begin elsewhere.
Status move_founder(Work& work, Shard& shard, const PlaceCopy& command) {
  const MemberTable& members = work.tables.members;
  ShardGroup& group = shard.group;
  const Copy* founder = group.in(command.from);
  const bool is_unused =
      group.led_in == work.tables.counters.generation && group.recovers_from == 0;
  if (!is_unused || !takes_copies(members, command.to) || founder == nullptr || !founder->voter)
    return copies_changed();
  shard.manager = members.find_by_store(command.to);
  group.copies = {{++group.last_copy, command.to, true, true, true}};
  work.effects.shards_changed = true;
  return {};
}

// The next `lead` seals the shard. Its owner stays online while it asks for a new one.
// A restore has closed the shards from before it already.
void close_shard(Work& work, Shard& shard) {
  if (!shard.is_open() || predates(shard.id, work.tables.counters.generation)) return;
  shard.list_owners_copy();
  shard.group.closing = true;
}

bool may_place(const Work& work, const Shard& shard, const PlaceCopy& command) {
  const ShardGroup& group = shard.group;
  const MemberTable& members = work.tables.members;
  const bool has_moves = work.since(Rules::k7);
  const Copy* from = group.in(command.from);
  const bool from_is_wanted = from != nullptr && from->wanted;
  const std::size_t wanted = group.count(&Copy::wanted);
  if (group.recovers_from != 0) return false;
  if (!command.to) return has_moves && from_is_wanted && wanted > work.tables.counters.replicas;

  if (!takes_copies(members, command.to)) return false;
  if (group.copies.empty()) {
    if (command.to == shard.store || is_topic_shard(shard.id) || members.is_placeholder(shard))
      return false;
    return !command.from || (has_moves && command.from == shard.store);
  }
  const Copy* to = group.in(command.to);
  if (to != nullptr && (to->wanted || (command.from && !has_moves))) return false;
  return command.from ? from_is_wanted : wanted < kCopiesOfShard;
}

Status set_draining(Work& work, Manager& manager, bool draining) {
  MemberTable& members = work.tables.members;
  const std::uint32_t replicas = work.tables.counters.replicas;
  const auto others = std::ranges::count_if(members.managers(), [&](const Manager& other) {
    return &other != &manager && !other.removed && !other.draining;
  });
  if (draining && !manager.draining && others < replicas) {
    return {ErrorCode::kConflict, "draining '" + manager.name + "' would leave fewer managers (" +
                                      std::to_string(others) + ") than each shard has copies (" +
                                      std::to_string(replicas) + "); start another manager first"};
  }
  Shard& current = members.current_shard(manager);
  if (!draining && members.is_placeholder(current)) current.group.awaits_copies = replicas > 1;
  manager.draining = draining;
  if (draining && !members.is_placeholder(current)) close_shard(work, current);
  return {};
}

}  // namespace

SimpleOutcome apply_set_replicas(Work& work, const SetReplicas& command) {
  Counters& counters = work.tables.counters;
  if (command.replicas != 0 && command.replicas < counters.replicas)
    return {{ErrorCode::kConflict, "there is no way back to one copy"}};
  counters.replicas = std::max(counters.replicas, command.replicas);
  if (command.repair_after) counters.repair_after_ms = command.repair_after->count();
  if (command.finished_max) counters.finished_max = *command.finished_max;
  return {};
}

SimpleOutcome apply_place_copy(Work& work, const PlaceCopy& command) {
  Shard* shard = find_kept(work.tables, command.shard);
  if (shard == nullptr) return {{ErrorCode::kNotFound, "no such shard"}};
  const bool is_topic = is_topic_shard(shard->id);
  const bool moves = work.since(Rules::k7) && command.from;
  if (moves && is_topic && !shard->epoch) return {move_founder(work, *shard, command)};
  if (!may_place(work, *shard, command)) return {copies_changed()};
  work.effects.shards_changed = true;
  shard->list_owners_copy();
  ShardGroup& group = shard->group;
  for (Copy& copy : group.copies) {
    if (command.from && copy.store == command.from) copy.wanted = false;
    // It was about to leave, and is not deleted while it is listed.
    if (command.to && copy.store == command.to) copy.wanted = true;
  }
  if (command.to && group.in(command.to) == nullptr) {
    // A restored ledger must not give out an id again.
    group.last_copy = 1 + std::max(group.last_copy, copy_ids_of(work.tables.counters.generation));
    group.copies.push_back({group.last_copy, command.to, /*wanted=*/true});
  }
  if (!moves) return {};
  std::erase_if(group.copies, [](const Copy& copy) { return !copy.wanted && !copy.member; });
  // Only the owner appends, so the shard ends when the owner's copy leaves.
  if (!is_topic && command.from == shard->store) close_shard(work, *shard);
  return {};
}

SimpleOutcome apply_set_manager(Work& work, const SetManager& command) {
  MemberTable& members = work.tables.members;
  const std::uint32_t slot = members.find_by_name(command.name);
  if (slot == MemberTable::kNoManager)
    return {{ErrorCode::kNotFound, "no manager '" + command.name + "'"}};
  Manager& manager = members.manager(slot);
  if (command.draining) {
    if (Status status = set_draining(work, manager, *command.draining); !status.ok())
      return {status};
  }
  if (command.zone) manager.zone = *command.zone;
  if (command.close_shard == manager.shards.back())
    close_shard(work, members.current_shard(manager));
  work.effects.shards_changed = true;
  return {};
}

}  // namespace baton::center
