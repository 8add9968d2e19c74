// The oracle's copies of shards: where they are wanted, and who leads.
#include <algorithm>

#include "tests/model/ledger/oracle.h"

namespace baton::center::model {
namespace {

Copy* copy_in(OracleShard& shard, StoreId store) {
  for (Copy& copy : shard.copies) {
    if (copy.store == store) return &copy;
  }
  return nullptr;
}

void take_roster(OracleShard& shard, const Lead& c, bool adopts) {
  if (adopts) shard.copies.clear();
  for (Copy& copy : shard.copies) copy.member = copy.voter = false;
  for (const LeadSeat& seat : c.seats) {
    if (std::ranges::count(shard.copies, seat.id, &Copy::id) == 0)
      shard.copies.push_back({seat.id, seat.store, adopts});
    Copy& copy = *std::ranges::find(shard.copies, seat.id, &Copy::id);
    copy.member = true;
    copy.voter = seat.voter;
    shard.last_copy = std::max(shard.last_copy, seat.id);
  }
  shard.forget_strangers();
  shard.roster_version = c.roster_version;
  if (shard.voters() >= 3) shard.awaits_copies = false;
}

}  // namespace

std::string Oracle::manager_with(StoreId store) const {
  for (const auto& [name, manager] : managers) {
    if (manager.store == store) return name;
  }
  return "";
}

Status Oracle::set_replicas(const SetReplicas& c) {
  if (c.replicas == 1 && replicas == 3) return conflict();
  if (c.replicas != 0) replicas = c.replicas;
  repair_after = c.repair_after.value_or(repair_after);
  finished_max = c.finished_max.value_or(finished_max);
  return {};
}

bool Oracle::is_placeholder(const OracleShard& shard) const {
  return managers.at(shard.manager).draining && shard.awaits_copies && shard.copies.empty() &&
         !shard.sealed && !shard.closing;
}

bool Oracle::is_drained(const OracleManager& manager) const {
  for (const auto& [id, shard] : shards) {
    if (!shard.removed && !is_placeholder(shard) && shard.is_in(manager.store)) return false;
  }
  return manager.draining;
}

void Oracle::close_shard(ShardId id) {
  OracleShard& shard = shards[id];
  if (shard.sealed || shard.closing || id.value() < first_shard()) return;
  shard.become_group();
  shard.closing = true;
}

Status Oracle::set_manager(const SetManager& c) {
  if (!managers.contains(c.name) || managers[c.name].removed) return not_found();
  OracleManager& manager = managers[c.name];
  const ShardId current = manager.shards.back();
  if (c.draining == true) {
    const auto serving = std::ranges::count_if(
        managers, [](const auto& one) { return !one.second.removed && !one.second.draining; });
    if (!manager.draining && serving <= replicas) return conflict();
    manager.draining = true;
    if (!is_placeholder(shards[current])) close_shard(current);
  } else if (c.draining == false) {
    if (is_placeholder(shards[current]) && replicas == 1) shards[current].awaits_copies = false;
    manager.draining = false;
  }
  manager.zone = c.zone.value_or(manager.zone);
  if (c.close_shard == current) close_shard(current);
  return {};
}

Status Oracle::place_copy(const PlaceCopy& c) {
  if (!shards.contains(c.shard) || shards[c.shard].removed) return not_found();
  OracleShard shard = shards[c.shard];  // A refusal discards it.
  const bool has_moves = since(Rules::k7);
  if (shard.recovers_from != 0 || is_placeholder(shard)) return conflict();
  if (c.from && !has_moves && (shard.copies.empty() || !c.to || shard.is_in(c.to)))
    return conflict();
  shard.become_group();
  const auto wanted = std::ranges::count(shard.copies, true, &Copy::wanted);
  const Copy* leaving = copy_in(shard, c.from);
  const Copy* held = copy_in(shard, c.to);
  if (c.from ? leaving == nullptr || !leaving->wanted : wanted >= 3) return conflict();
  if (c.to) {
    const std::string taker = manager_with(c.to);
    if (taker.empty() || managers[taker].removed || managers[taker].draining) return conflict();
    if (held != nullptr && held->wanted) return conflict();
  } else if (!c.from || wanted <= replicas) {
    return conflict();
  }

  for (Copy& copy : shard.copies)
    copy.wanted = copy.store == c.to || (copy.wanted && copy.store != c.from);
  if (c.to && held == nullptr) {
    const std::uint64_t of_generation = kGivenMemberIds + public_index(Generation(generation), {});
    shard.last_copy = std::max(shard.last_copy, of_generation) + 1;
    shard.copies.push_back({shard.last_copy, c.to, true});
  }
  if (has_moves && c.from) shard.forget_strangers();
  shards[c.shard] = shard;
  if (has_moves && c.from == shard.store) close_shard(c.shard);
  return {};
}

Status Oracle::recover_shard(const RecoverShard& c) {
  if (!shards.contains(c.shard) || shards[c.shard].removed) return not_found();
  OracleShard& shard = shards[c.shard];
  const Copy* best = copy_in(shard, c.store);
  if (best == nullptr) return conflict();
  shard.recovers_from = best->id;
  shard.recovery_end = c.end.value();
  for (Copy& copy : shard.copies) copy.wanted = &copy == best;
  shard.closing |= !shard.sealed;
  if (std::exchange(shard.online, false)) void_credit(shard.manager, false);
  return {};
}

// Takes in a shard that was assigned after the backup.
void Oracle::adopt(const std::string& from, const Lead& c) {
  const auto founder = std::ranges::find(c.seats, kOwnersCopy, &LeadSeat::id);
  std::string owner = founder == c.seats.end() ? "" : manager_with(founder->store);
  if (owner.empty() || managers[owner].shards.back() < c.shard) owner = from;
  shards[c.shard].manager = owner;
  shards[c.shard].store = managers[owner].store;
  managers[owner].shards.push_back(c.shard);
  std::ranges::sort(managers[owner].shards);
}

ErrorCode Oracle::judge(const std::string& from, const Lead& c, bool adopts) {
  OracleShard& shard = shards[c.shard];
  const auto seat = std::ranges::find(c.seats, managers[from].store, &LeadSeat::store);
  if (seat == c.seats.end() || !seat->voter) return ErrorCode::kConflict;
  const Copy* copy = copy_in(shard, seat->store);
  if (!adopts && (copy == nullptr || copy->id != seat->id)) return ErrorCode::kConflict;
  const bool is_open = !shard.sealed && !shard.closing && c.shard.value() >= first_shard();
  if (c.appends && (from != shard.manager || !is_open)) return ErrorCode::kConflict;
  if (shard.recovers_from != 0) {
    const bool alone = c.seats.size() == 1 && seat->id == shard.recovers_from;
    return alone ? ErrorCode::kOk : ErrorCode::kConflict;
  }
  if (adopts) return ErrorCode::kOk;
  const bool has_rivals = shard.voters() > 1;
  const bool ends_move = since(Rules::k7) && shard.voters() == 2 && copy->voter &&
                         c.roster_version > shard.roster_version &&
                         (c.roster_version ^ shard.roster_version) >> kIndexBits == 0;
  if (has_rivals && !ends_move && std::ranges::count(c.seats, true, &LeadSeat::voter) == 1)
    return ErrorCode::kConflict;
  if (shard.led_by && shard.leader == from && c.term == shard.epoch)
    return shard.sealed || c.end.value() >= shard.created_hi ? ErrorCode::kOk
                                                             : ErrorCode::kDataLoss;
  // The epoch of a shard that was sealed with one copy is no term.
  const bool has_term = shard.led_by || !shard.sealed;
  if (has_term && c.term <= shard.epoch)
    return has_rivals ? ErrorCode::kConflict : ErrorCode::kDataLoss;
  const bool reaches = c.end.value() >= shard.created_hi && c.end.value() >= shard.durable_end;
  return reaches || shard.sealed ? ErrorCode::kOk : ErrorCode::kDataLoss;
}

void Oracle::begin_term(const Lead& c) {
  OracleShard& shard = shards[c.shard];
  std::map<Offset, Epoch>& lives = shard.last_life_from;
  lives.erase(lives.lower_bound(c.end), lives.end());
  lives[c.end] = c.term;
  if (lives.size() > 32) lives.erase(lives.begin());
  shard.epoch = c.term;
  shard.durable_end = std::max(shard.durable_end, c.end.value());
  shard.registered_at = index_;
  shard.registered_next = c.end.value();
  std::erase_if(bars_, [&](const auto& bar) { return bar.first.second == c.shard; });
  caught_up(shard);
}

CreatedOutcome Oracle::lead(const std::string& from, const Lead& c) {
  const bool is_old = c.shard.value() < first_shard();
  if (is_old && !shards.contains(c.shard)) adopt(from, c);
  if (!shards.contains(c.shard) || shards[c.shard].removed) return {not_found(), {}, {}, {}};
  OracleShard& shard = shards[c.shard];
  const bool adopts = is_old && shard.led_in != generation;
  if (const ErrorCode code = judge(from, c, adopts); code != ErrorCode::kOk)
    return {{code, ""}, Offset(shard.created_hi), {}, {}};

  const bool recovers = std::exchange(shard.recovers_from, 0) != 0;
  if (recovers || !shard.led_by || c.term != shard.epoch) begin_term(c);
  shard.leader = from;
  shard.led_by = managers[from].incarnation;
  shard.led_in = generation;
  take_roster(shard, c, adopts);
  if (adopts && (c.seats.size() >= 3 || !since(Rules::k7))) replicas = 3;
  shard.closing |= is_old && !shard.sealed;
  if (shard.closing || recovers) {
    std::uint64_t end = c.end.value();
    if (shard.recovery_end != 0) end = std::min(end, shard.recovery_end);
    const bool moves = recovers ? end < shard.missing_from : end > shard.missing_from;
    if (!shard.sealed || moves) seal_at(c.shard, end);
  }
  const OracleManager& owner = managers[shard.manager];
  if (c.empty && all_reported(shard) && !shard.online &&
      (owner.removed || owner.shards.back() != c.shard))
    drop(c.shard);
  if (available(shard)) offer_shard(c.shard);
  return {{}, Offset(shard.created_hi), {}, {}};
}

}  // namespace baton::center::model
