#include "center/core/commands/apply_copies.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

#include "center/core/commands/apply_members.h"
#include "center/core/decisions/grant_matching.h"
#include "common/base/generations.h"
#include "common/base/move_end.h"

namespace baton::center {
namespace {

Status refused(const char* why) { return {ErrorCode::kConflict, why}; }
Status no_such_shard() { return {ErrorCode::kNotFound, "no such shard"}; }

// A restored ledger may lack the shard, which was assigned after the backup.
Shard* find_or_adopt(Tables& tables, Sender sender, const Lead& command) {
  MemberTable& members = tables.members;
  if (members.find_shard(command.shard) != nullptr ||
      !predates(command.shard, tables.counters.generation))
    return find_kept(tables, command.shard);
  const auto founder = std::ranges::find(command.seats, kOwnersCopy, &LeadSeat::id);
  const std::uint32_t owner = founder == command.seats.end()
                                  ? MemberTable::kNoManager
                                  : members.find_by_store(founder->store);
  // A manager appends to its highest shard.
  const bool fits =
      owner != MemberTable::kNoManager && members.manager(owner).shards.back() > command.shard;
  return &members.add_shard(fits ? owner : sender.manager, command.shard);
}

// `adopts` says that the ledger knows the group only from before its restore.
Status judge_seat(const Tables& tables, const Shard& shard, Sender sender, const Lead& command,
                  bool adopts) {
  const ShardGroup& group = shard.group;
  const StoreId store = tables.members.manager(sender.manager).store;
  const auto seat = std::ranges::find(command.seats, store, &LeadSeat::store);
  const Copy* copy = group.in(store);
  if (seat == command.seats.end() || !seat->voter ||
      (!adopts && (copy == nullptr || copy->id != seat->id)))
    return refused("this copy is no voter of the shard");
  if (command.appends && (sender.manager != shard.manager || shard.sealed || group.closing ||
                          predates(shard.id, tables.counters.generation)))
    return refused("the shard takes no tasks from this manager");
  if (group.recovers_from != 0) {
    const bool alone = seat->id == group.recovers_from && command.seats.size() == 1;
    return alone ? Status() : refused("the shard is being recovered");
  }
  const bool is_alone = std::ranges::count(command.seats, true, &LeadSeat::voter) == 1;
  if (!is_alone || adopts || !group.has_rivals()) return {};
  const KnownVoters known{group.count(&Copy::voter), group.roster_version, copy->voter};
  if (tables.counters.rules >= Rules::k7 && ends_move(known, command.roster_version)) return {};
  return refused("other copies vote too");
}

Status went_back() {
  return {ErrorCode::kDataLoss, "this copy is older than what the ledger knows of the shard"};
}

Status judge_lead(const Tables& tables, const Shard& shard, Sender sender, const Lead& command,
                  bool adopts) {
  const ShardGroup& group = shard.group;
  BATON_RETURN_IF_ERROR(judge_seat(tables, shard, sender, command, adopts));
  if (adopts || group.recovers_from != 0) return {};  // Its seal quarantines what the copies lack.
  // Copies that were all put back may reach the same term again.
  const bool repeats =
      group.led_by && command.term == shard.epoch && group.leader == sender.manager;
  const bool is_old = !repeats && command.term <= shard.epoch && (group.led_by || !shard.sealed);
  if (is_old && group.has_rivals()) return refused("a later term has begun");
  const Offset known =
      repeats ? shard.created_hi() : std::max(shard.created_hi(), shard.durable_end);
  return is_old || (!shard.sealed && command.end < known) ? went_back() : Status();
}

// A copy is forgotten when it is neither wanted nor a member.
void take_roster(ShardGroup& group, const Lead& command, bool adopts) {
  if (adopts) group.copies.clear();
  for (Copy& copy : group.copies) copy.member = copy.voter = false;
  for (const LeadSeat& seat : command.seats) {
    auto copy = std::ranges::find(group.copies, seat.id, &Copy::id);
    if (copy == group.copies.end())
      copy = group.copies.insert(copy, {seat.id, seat.store, /*wanted=*/adopts});
    copy->member = true;
    copy->voter = seat.voter;
    group.last_copy = std::max(group.last_copy, seat.id);
  }
  std::erase_if(group.copies, [](const Copy& copy) { return !copy.wanted && !copy.member; });
  group.roster_version = command.roster_version;
  if (group.count(&Copy::voter) >= kCopiesOfShard) group.awaits_copies = false;
}

void note_term(Shard& shard, Epoch term, Offset from) {
  constexpr std::size_t kStartsMax = 32;
  std::erase_if(shard.starts, [&](LifeStart start) { return start.from >= from; });
  if (shard.starts.size() >= kStartsMax) shard.starts.erase(shard.starts.begin());
  shard.starts.push_back({term, from});
  shard.epoch = term;
}

void begin_term(Work& work, Shard& shard, const Lead& command) {
  note_term(shard, command.term, command.end);
  shard.durable_end = std::max(shard.durable_end, command.end);
  shard.registered_at = work.index();
  shard.registered_next = command.end;
  work.tables.bars.clear(MemberTable::kNoManager, shard.id);
  note_caught_up(work.tables, shard);
}

// After a restore a deposed leader may come first, so the end can still rise.
void seal_if_closing(Work& work, Shard& shard, Offset end, bool recovers) {
  ShardGroup& group = shard.group;
  if (!shard.sealed && predates(shard.id, work.tables.counters.generation)) group.closing = true;
  if (!group.closing && !recovers) return;
  if (group.recovery_end) end = std::min(end, group.recovery_end);
  if (shard.sealed)
    end = recovers ? std::min(end, shard.missing_from) : std::max(end, shard.missing_from);
  if (!shard.sealed || end != shard.missing_from) seal_shard(work, shard, end);
}

bool may_retire(const Tables& tables, const Shard& shard) {
  const Manager& owner = tables.members.manager(shard.manager);
  return shard.all_reported() && !shard.sealing && !shard.online &&
         (owner.removed || owner.shards.back() != shard.id);
}

// What the ledger knows of a topic, and what a `lead` shows of its sender's log.
enum class TopicState : std::uint8_t {
  kSeveralVoters,
  kSoleVoter,
  kSoleVoterWithLearners,
  kRecovering
};
enum class TopicLog : std::uint8_t { kWhole, kShort, kOfOldTerm, kWentBack };
enum class TopicVerdict : std::uint8_t { kAccept, kSeal, kDeposed, kTooOld };

// A topic's leader appends without asking, so a log that went back can only be sealed afterwards. But
// among several voters an old term is only a deposed leader's, and a learner may have what a sole voter has lost.
TopicVerdict judge_topic(TopicState state, TopicLog log) {
  using enum TopicVerdict;
  // clang-format off
  constexpr TopicVerdict kVerdicts[4][4] = {
      // whole  short    old term  went back
      {kAccept, kSeal,   kDeposed, kSeal},    // several voters
      {kAccept, kSeal,   kSeal,    kSeal},    // sole voter
      {kAccept, kTooOld, kTooOld,  kTooOld},  // sole voter with learners
      {kSeal,   kSeal,   kSeal,    kSeal}};   // recovering
  // clang-format on
  return kVerdicts[static_cast<std::size_t>(state)][static_cast<std::size_t>(log)];
}

// Learners do not count if the ledger knows them only from before its restore, or if the topic is sealed anyway.
TopicState state_of_topic(const Shard& shard, bool adopts) {
  if (shard.group.recovers_from != 0) return TopicState::kRecovering;
  if (shard.group.has_rivals()) return TopicState::kSeveralVoters;
  const bool has_learners = shard.group.count(&Copy::member) > 1 && !adopts && !shard.sealed;
  return has_learners ? TopicState::kSoleVoterWithLearners : TopicState::kSoleVoter;
}

Status lead_topic(Work& work, Shard& shard, Sender sender, const Lead& command) {
  const Tables& tables = work.tables;
  ShardGroup& group = shard.group;
  const bool adopts = group.led_in < tables.counters.generation;
  BATON_RETURN_IF_ERROR(judge_seat(tables, shard, sender, command, adopts));
  const Incarnation life = tables.members.manager(sender.manager).incarnation;
  const bool recovers = group.recovers_from != 0;
  const bool repeats =
      group.led_by && command.term == shard.epoch && group.leader == sender.manager;
  const bool is_short = repeats ? group.led_by != life && command.end < shard.durable_end
                                : command.began < shard.durable_end;
  TopicLog log = is_short ? TopicLog::kShort : TopicLog::kWhole;
  if (!repeats && command.term <= shard.epoch) log = TopicLog::kOfOldTerm;
  if (command.went_back) log = TopicLog::kWentBack;
  const TopicVerdict verdict = judge_topic(state_of_topic(shard, adopts), log);
  if (verdict == TopicVerdict::kDeposed) return refused("a later term has begun");
  if (verdict == TopicVerdict::kTooOld) return went_back();

  const bool seals = verdict == TopicVerdict::kSeal;
  work.effects.shards_changed |= !repeats || adopts || group.led_by != life ||
                                 group.roster_version != command.roster_version ||
                                 (seals && !shard.sealed) || recovers;
  if (!repeats) note_term(shard, command.term, command.began);
  shard.sealed |= seals;
  shard.durable_end = seals ? command.end : std::max(shard.durable_end, command.end);
  group.recovers_from = 0;
  group.closing = false;
  group.leader = sender.manager;
  group.led_by = life;
  group.led_in = tables.counters.generation;
  take_roster(group, command, adopts);
  // From now on it may have events, so no removal of a manager may discard it.
  if (work.since(Rules::k7) && group.has_rivals() && group.awaits_copies) {
    group.awaits_copies = false;
    work.effects.shards_changed = true;
  }
  return {};
}

}  // namespace

Shard* find_kept(Tables& tables, ShardId id) {
  if (const auto topic = tables.topics.find(id); topic != tables.topics.end())
    return &topic->second;
  Shard* shard = tables.members.find_shard(id);
  return shard == nullptr || shard->removed ? nullptr : shard;
}

SimpleOutcome apply_recover_shard(Work& work, const RecoverShard& command) {
  Shard* shard = find_kept(work.tables, command.shard);
  if (shard == nullptr) return {no_such_shard()};
  ShardGroup& group = shard->group;
  const Copy* best = group.in(command.store);
  if (best == nullptr) return {refused("the copies have changed meanwhile")};
  group.recovers_from = best->id;
  group.recovery_end = command.end;
  const auto generation = static_cast<std::uint32_t>(group.roster_version >> kIndexBits) + 1;
  group.recovery = std::max(group.recovery, generation) + 1;
  for (Copy& copy : group.copies) copy.wanted = copy.id == group.recovers_from;
  if (!shard->sealed) group.closing = true;
  end_life(work, *shard);  // so that the owner asks for a new shard
  work.effects.shards_changed = true;
  return {};
}

CreatedOutcome apply_lead(Work& work, Sender sender, const Lead& command) {
  Tables& tables = work.tables;
  Shard* shard = find_or_adopt(tables, sender, command);
  if (shard == nullptr) return {no_such_shard(), {}, {}, {}};
  if (is_topic_shard(shard->id)) {
    const Status status = lead_topic(work, *shard, sender, command);
    return {status, shard->sealed ? Offset() : shard->durable_end, {}, {}};
  }
  ShardGroup& group = shard->group;
  const Generation generation = tables.counters.generation;
  const bool adopts = predates(shard->id, generation) && group.led_in < generation;
  if (const Status status = judge_lead(tables, *shard, sender, command, adopts); !status.ok())
    return {status, shard->created_hi(), {}, {}};

  const bool recovers = std::exchange(group.recovers_from, 0) != 0;
  if (command.term != shard->epoch || !group.led_by || recovers) begin_term(work, *shard, command);
  group.leader = sender.manager;
  group.led_by = tables.members.manager(sender.manager).incarnation;
  group.led_in = generation;
  take_roster(group, command, adopts);
  // From level 7 a single copy is a group too, once it has begun to move.
  if (adopts && (!work.since(Rules::k7) || command.seats.size() >= kCopiesOfShard))
    tables.counters.replicas = kCopiesOfShard;
  seal_if_closing(work, *shard, command.end, recovers);
  if (command.empty && may_retire(tables, *shard)) {
    drop_shard(tables, *shard);
    continue_seals(work);  // A restored ledger may still have tasks that were collected.
  }
  if (tables.members.is_available(*shard)) offer_shard(work, shard->id);
  work.effects.shards_changed = true;
  return {{}, shard->created_hi(), {}, {}};
}

}  // namespace baton::center
