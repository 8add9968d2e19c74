#include "center/core/commands/apply_members.h"

#include <algorithm>
#include <string>
#include <tuple>
#include <utility>

#include "center/core/commands/presence.h"
#include "center/core/commands/void_credit.h"
#include "center/core/decisions/grant_matching.h"
#include "center/core/decisions/task_claims.h"
#include "center/core/decisions/task_moves.h"
#include "center/core/tasks/family_notices.h"

namespace baton::center {
namespace {

Status conflict(std::string text) { return {ErrorCode::kConflict, std::move(text)}; }
Status not_found(std::string text) { return {ErrorCode::kNotFound, std::move(text)}; }

// ---- enroll ----

ShardId next_shard(const Tables& tables) {
  return std::max(tables.members.last_shard().next(), first_shard_of(tables.counters.generation));
}

bool is_full(const Tables& tables) {
  const Counters& now = tables.counters;
  return tables.members.full() ||
         (now.rules >= Rules::k6 && !predates(next_shard(tables), now.generation.next()));
}

Status check_enroll(const Tables& tables, const Enroll& command) {
  if (Status valid = validate_manager_name(command.name); !valid.ok()) return valid;
  if (!command.store) return {ErrorCode::kInvalidArgument, "an enrolment without a store id"};
  // While no manager is up, nobody can use the old claims, and no new ones get among them.
  if (has_old_claims(tables)) return {ErrorCode::kRetryLater, "the restore is still ending claims"};
  const std::uint32_t of_name = tables.members.find_by_name(command.name);
  if (of_name != MemberTable::kNoManager &&
      tables.members.manager(of_name).store != command.store) {
    return {ErrorCode::kConflict,
            "manager name '" + command.name +
                "' belongs to another store; if that is gone for good, see `baton manager remove`",
            ErrorCause::kNameTaken};
  }
  const std::uint32_t of_store = tables.members.find_by_store(command.store);
  if (of_store == MemberTable::kNoManager) {
    if (is_full(tables))
      return {ErrorCode::kRetryLater, "the cluster has too many managers or shards"};
    return {};
  }
  const Manager& known = tables.members.manager(of_store);
  if (known.removed)
    return {ErrorCode::kDenied, "this store was removed from the cluster", ErrorCause::kRemoved};
  if (known.name != command.name)
    return {ErrorCode::kConflict, "this store belongs to manager '" + known.name + "'",
            ErrorCause::kWrongName};
  return {};
}

EnrollOutcome enrolled(const Tables& tables, const Shard& shard) {
  return {{},
          tables.counters.cluster,
          shard.id,
          shard.created_hi(),
          shard.epoch,
          shard.group.has_rivals(),
          shard.group.awaits_copies};
}

EnrollOutcome assign_shard(Tables& tables, std::uint32_t manager) {
  Shard& shard = tables.members.add_shard(manager, next_shard(tables));
  shard.group.awaits_copies =
      tables.counters.replicas > 1 || tables.members.manager(manager).draining;
  return enrolled(tables, shard);
}

// ---- register ----

// Before level 6 only the last life is known.
std::vector<LifeStart> starts_of(const Shard& shard) {
  if (!shard.starts.empty() || !shard.epoch) return shard.starts;
  return {{shard.epoch, shard.registered_next}};
}

RegisterOutcome answer(RegisterResult result, const Tables& tables, const Shard& shard) {
  const Incarnation incarnation = result == RegisterResult::kRegistered
                                      ? tables.members.manager(shard.manager).incarnation
                                      : Incarnation();
  RegisterOutcome outcome{result, shard.created_hi(), incarnation, shard.epoch, shard.life};
  if (result != RegisterResult::kBehind && result != RegisterResult::kRolledBack) return outcome;
  outcome.starts = starts_of(shard);
  std::erase_if(outcome.starts, [&](LifeStart start) { return start.from >= shard.created_hi(); });
  return outcome;
}

// Forgets the lives that left no record in this store: they appended nothing, or to another copy.
void note_start(Shard& shard, const Register& command) {
  constexpr std::size_t kStartsMax = 32;
  shard.starts = starts_of(shard);
  std::erase_if(shard.starts, [&](LifeStart start) {
    // A manager of 0.2.0 does not say. Forgetting too much never seals a healthy store.
    if (!command.written_epoch) return start.from >= shard.created_hi();
    return start.from == command.next_offset || start.epoch > command.written_epoch;
  });
  if (shard.starts.size() >= kStartsMax) shard.starts.erase(shard.starts.begin());
  shard.starts.push_back({command.epoch, command.next_offset});
}

bool is_rolled_back(const Shard& shard, const Register& command) {
  if (command.next_offset < shard.created_hi() || command.next_offset < shard.durable_end)
    return true;
  // The CRC does not show this if both copies end in the same payload.
  const auto is_foreign = [&](LifeStart start) {
    return start.epoch > command.written_epoch && start.from < shard.created_hi();
  };
  if (command.written_epoch && std::ranges::any_of(starts_of(shard), is_foreign)) return true;
  // A record that was reported as unreadable has no CRC to compare.
  const bool can_prove = shard.created_hi() > Offset(1) && shard.crc_last != 0;
  return can_prove && command.created_hi_seen == shard.created_hi() &&
         command.crc_below != shard.crc_last;
}

bool is_same_life(const Shard& shard, const Register& command) {
  return command.life == shard.life && (command.keeps_copies || command.epoch == shard.epoch);
}

RegisterResult judge(const Shard& shard, const Register& command) {
  if (shard.sealed || shard.group.closing) return RegisterResult::kSealed;
  // The store enrolls again, and learns that it is one copy among others.
  if (shard.group.has_rivals() && !command.keeps_copies) return RegisterResult::kInUse;
  if (is_same_life(shard, command)) return RegisterResult::kRegistered;
  if (shard.online) return RegisterResult::kInUse;
  if (command.keeps_copies) return RegisterResult::kRegistered;
  if (command.epoch <= shard.epoch) return RegisterResult::kBehind;
  if (is_rolled_back(shard, command)) return RegisterResult::kRolledBack;
  // Checked last, so that a store that has clearly lost records finds out without a second request.
  return command.created_hi_seen == shard.created_hi() ? RegisterResult::kRegistered
                                                       : RegisterResult::kExpected;
}

// The lost ledger may have given out any further offset of the shard, so no store may append to it.
// Only the store knows where it ends, and says so in the seal that this answer calls for.
RegisterOutcome refuse_after_restore(const Tables& tables, Shard& shard, const Register& command) {
  if (command.keeps_copies) {
    shard.group.closing = true;
    if (tables.counters.rules >= Rules::k7)
      shard.list_owners_copy();  // so that it can be recovered
    return answer(RegisterResult::kSealed, tables, shard);
  }
  if (!shard.epoch) std::tie(shard.epoch, shard.life) = std::tie(command.epoch, command.life);
  return answer(RegisterResult::kBehind, tables, shard);
}

void set_online(Work& work, Shard& shard, bool online) {
  Manager& manager = work.tables.members.manager(shard.manager);
  // A shard that the center has closed carries the manager's life until the next one is registered.
  for (const ShardId id : manager.shards) work.tables.members.shard(id).online = false;
  shard.online = online;
  work.effects.shards_changed |= work.tables.counters.replicas > 1;
  if (manager.online == online) return;
  manager.online = online;
  manager.since = work.tables.counters.calendar;
  tell_manager_changed(work, shard.manager);
}

// Offers the tasks of all available shards that the manager serves.
void offer_shards(Work& work, std::uint32_t manager) {
  for (const Shard& shard : work.tables.members.shards()) {
    if (shard.server() == manager && work.tables.members.is_available(shard))
      offer_shard(work, shard.id);
  }
}

// The owner's store knows of no copies. Standbys begin anew, since they may have what that lacks.
void forget_copies(ShardGroup& group) {
  group.copies.clear();
  group.led_by = {};
}

void begin_life(Work& work, Shard& shard, const Register& command) {
  Tables& tables = work.tables;
  Manager& manager = tables.members.manager(shard.manager);
  end_connections(work, shard.manager);  // those of the previous incarnation
  tables.lent.forget_manager(shard.manager);
  tables.members.begin_life(shard.manager);
  shard.life = command.life;
  if (!command.address.empty()) manager.address = command.address;
  tables.bars.clear(shard.manager, shard.id);
  if (command.keeps_copies) return;
  if (work.since(Rules::k6)) note_start(shard, command);
  shard.epoch = command.epoch;
  shard.durable_end = std::max(shard.durable_end, command.next_offset);
  shard.registered_at = work.index();
  shard.registered_next = command.next_offset;
  if (shard.group.led_by) forget_copies(shard.group);
  note_caught_up(tables, shard);
}

// Returns true if a manager that is not removed has a copy.
bool has_keepers(const MemberTable& members, const Shard& shard) {
  return std::ranges::any_of(shard.group.copies, [&](const Copy& copy) {
    const std::uint32_t slot = members.find_by_store(copy.store);
    return copy.member && (slot == MemberTable::kNoManager || !members.manager(slot).removed);
  });
}

void unwant(ShardGroup& group, StoreId removed) {
  for (Copy& copy : group.copies) copy.wanted &= copy.store != removed;
  std::erase_if(group.copies, [](const Copy& copy) { return !copy.wanted && !copy.member; });
}

}  // namespace

void note_caught_up(Tables& tables, Shard& shard) {
  if (shard.caught_up_at == shard.registered_at || shard.created_hi() < shard.registered_next)
    return;
  shard.caught_up_at = shard.registered_at;
  tables.producers.sweep(tables.members);
}

EnrollOutcome apply_enroll(Work& work, const Enroll& command) {
  Tables& tables = work.tables;
  if (Status status = check_enroll(tables, command); !status.ok()) return {status, {}, {}, {}, {}};
  std::uint32_t slot = tables.members.find_by_store(command.store);
  if (slot == MemberTable::kNoManager) {
    Manager manager;
    manager.name = command.name;
    manager.address = command.address;
    manager.store = command.store;
    manager.since = tables.counters.calendar;
    slot = tables.members.add_manager(std::move(manager));
    return assign_shard(tables, slot);
  }
  const Shard& current = tables.members.current_shard(tables.members.manager(slot));
  const bool wants_new = current.removed || (command.sealed == current.id && !current.is_open());
  if (!wants_new) return enrolled(tables, current);
  if (is_full(tables)) {
    return {{ErrorCode::kRetryLater, "the cluster has too many shards"}, {}, {}, {}, {}};
  }
  return assign_shard(tables, slot);
}

RegisterOutcome apply_register(Work& work, const Register& command) {
  Tables& tables = work.tables;
  Shard* shard = tables.members.find_shard(command.shard);
  if (shard == nullptr || shard->removed || shard->store != command.store) return {};  // unknown
  if (!command.epoch || !command.life || command.next_offset.value() > kOffsetMax + 1)
    return {};  // invalid values
  if (!shard->sealed && predates(shard->id, tables.counters.generation))
    return refuse_after_restore(tables, *shard, command);
  const RegisterResult result = judge(*shard, command);
  if (result != RegisterResult::kRegistered) return answer(result, tables, *shard);
  const bool same_life = is_same_life(*shard, command);
  if (!same_life) begin_life(work, *shard, command);
  if (!same_life || !shard->online) {
    set_online(work, *shard, true);
    offer_shards(work, shard->manager);
  }
  return answer(result, tables, *shard);
}

SimpleOutcome apply_report(Work& work, const Report& command) {
  Shard* shard = work.tables.members.find_shard(command.shard);
  if (shard == nullptr) return {not_found("no such shard")};
  if (command.durable_end.value() > kOffsetMax)
    return {{ErrorCode::kInvalidArgument, "the offset is out of range"}};
  shard->durable_end = std::max(shard->durable_end, command.durable_end);
  return {};
}

SimpleOutcome apply_shard_offline(Work& work, const ShardOffline& command) {
  Shard* shard = work.tables.members.find_shard(command.shard);
  if (shard == nullptr) return {not_found("no such shard")};
  // A keeper may have raised the epoch meanwhile.
  if ((shard->epoch != command.epoch && !shard->group.led_by) || shard->life != command.life)
    return {conflict("another life is registered")};
  end_life(work, *shard);
  return {};
}

void end_life(Work& work, Shard& shard) {
  if (!shard.online) return;
  set_online(work, shard, false);
  void_credit(work, shard.manager);
}

SimpleOutcome apply_seal(Work& work, Sender sender, const Seal& command) {
  Tables& tables = work.tables;
  Shard* shard = tables.members.find_shard(command.shard);
  // The shard was assigned after the backup. Its manager will report all of it.
  if (shard == nullptr && sender.is_manager() &&
      predates(command.shard, tables.counters.generation)) {
    shard = &tables.members.add_shard(sender.manager, command.shard);
    std::tie(shard->epoch, shard->life) = std::tie(command.epoch, command.life);
  }
  if (shard == nullptr || shard->removed) return {not_found("no such shard")};
  if (shard->epoch != command.epoch || shard->life != command.life)
    return {conflict("another life is registered")};
  if (shard->sealed) return {};  // repeated
  if (shard->online) return {conflict("the registered life is online")};
  if (shard->group.has_rivals()) return {conflict("other copies of the shard vote")};
  forget_copies(shard->group);
  seal_shard(work, *shard, command.next_offset, command.others_from);
  // The owner of a closing shard may be online with its next one.
  if (tables.members.is_available(*shard)) offer_shard(work, shard->id);
  return {};
}

void seal_shard(Work& work, Shard& shard, Offset end, Offset others_from) {
  Tables& tables = work.tables;
  shard.sealed = true;
  shard.missing_from = std::max(end, Offset(1));
  Offset first = shard.missing_from;
  if (others_from && others_from < std::min(first, shard.created_hi())) {
    first = shard.others_from = others_from;
    shard.others_to = shard.created_hi();
  }
  shard.sealing |= first < shard.created_hi();
  Offset& next = tables.jobs.seal_shards.try_emplace(shard.id, first).first->second;
  next = std::min(next, first);
  continue_seals(work);
  tables.producers.sweep(tables.members);
}

void drop_shard(Tables& tables, Shard& shard) {
  shard.removed = true;
  shard.sealing = false;
  forget_copies(shard.group);  // so that no keeper reports any more
  tables.jobs.seal_shards[shard.id] = Offset(1);
  tables.jobs.offer_shards.erase(shard.id);
}

void continue_seals(Work& work) {
  work.share_budget(work.tables.jobs.seal_shards, [&](auto& job) {
    auto& [id, at] = job;
    Shard& shard = work.tables.members.shard(id);
    if (at < shard.created_hi()) at = quarantine_missing(work, shard, at);
    if (at < shard.created_hi() || !announce_lost(work, id, at)) return false;
    if (std::exchange(shard.sealing, false) && work.tables.members.is_available(shard))
      offer_shard(work, shard.id);
    return true;
  });
}

void begin_generation(Work& work, Generation generation) {
  Tables& tables = work.tables;
  // The lost ledger may have given out the next ids, and their copies are kept.
  tables.counters.topic_ids +=
      kTopicShardIdsSkipped * (generation.value() - tables.counters.generation.value());
  tables.counters.generation = generation;
  tables.counters.lineage.restores.push_back({generation, work.index()});
  for (std::uint32_t slot = 0; slot < tables.members.managers().size(); ++slot) {
    set_online(work, tables.members.current_shard(tables.members.manager(slot)), false);
    end_connections(work, slot);
  }
  end_old_claims(work);
}

bool has_old_claims(const Tables& tables) {
  return !tables.lease_ends.empty() &&
         predates(tables.rows[tables.lease_ends.first()].token, tables.counters.generation);
}

void end_old_claims(Work& work) {
  while (has_old_claims(work.tables) && work.spend())
    end_restored_claim(work, work.tables.lease_ends.first());
}

SimpleOutcome apply_remove(Work& work, const Remove& command) {
  Tables& tables = work.tables;
  const std::uint32_t slot = tables.members.find_by_name(command.name);
  if (slot == MemberTable::kNoManager) return {not_found("no manager '" + command.name + "'")};
  Manager& manager = tables.members.manager(slot);
  if (manager.online && !is_drained(tables, manager))
    return {Status(ErrorCode::kConflict, "manager '" + command.name + "' is online",
                   ErrorCause::kManagerOnline)};
  if (manager.online) set_online(work, tables.members.current_shard(manager), false);
  end_connections(work, slot);
  tables.lent.forget_manager(slot);
  manager.removed = true;
  manager.since = tables.counters.calendar;
  for (const Shard& each : tables.members.shards()) {
    Shard& shard = tables.members.shard(each.id);
    unwant(shard.group, manager.store);
    // A shard that has left its owner goes with the last manager that has a copy.
    const bool has_moved = work.since(Rules::k7) && !shard.has_copy_in(shard.store);
    const bool is_lost = has_moved && !has_keepers(tables.members, shard);
    if (shard.removed || !(is_lost || tables.members.manager(shard.manager).removed)) continue;
    end_life(work, shard);
    // A restored ledger may not know that the shard has begun to take tasks.
    const bool is_unused =
        shard.group.awaits_copies && !predates(shard.id, tables.counters.generation);
    if (!is_unused && has_keepers(tables.members, shard)) {
      shard.group.closing |= !shard.sealed;
    } else {
      drop_shard(tables, shard);
    }
  }
  for (auto& [id, shard] : tables.topics) {
    unwant(shard.group, manager.store);
    // It has no event, and the others could never form a majority.
    const Copy* own = shard.group.in(manager.store);
    const bool cannot_begin = shard.group.awaits_copies && own != nullptr && own->voter &&
                              shard.group.led_in == tables.counters.generation;
    if (!cannot_begin && has_keepers(tables.members, shard)) continue;
    forget_copies(shard.group);
    shard.sealed = true;
  }
  work.effects.shards_changed |= tables.counters.replicas > 1 || !tables.topics.empty();
  continue_seals(work);
  tables.producers.sweep(tables.members);
  return {};
}

SimpleOutcome apply_quarantine(Work& work, Sender sender, const Quarantine& command) {
  const Shard* shard = work.tables.members.find_shard(command.shard);
  if (shard == nullptr || shard->server() != sender.manager)
    return {not_found("not a shard of this manager")};
  if (shard->epoch != command.epoch) return {conflict("another epoch is registered")};
  if (command.offsets.size() > kEntryTasksMax)
    return {{ErrorCode::kTooLarge, "more offsets than one entry may touch"}};
  for (const Offset offset : command.offsets) {
    if (!offset || offset >= shard->created_hi()) continue;  // delivery will detect it again
    quarantine(work, TaskId(shard->id, offset), Cause::kDamaged,
               "its manager found the payload damaged or missing");
  }
  return {};
}

}  // namespace baton::center
