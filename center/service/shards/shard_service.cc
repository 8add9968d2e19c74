#include "center/service/shards/shard_service.h"

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "center/service/last_backup.h"
#include "center/service/shards/copy_plan.h"
#include "center/storage/restore_items.h"
#include "common/base/generations.h"
#include "common/base/wire/wire_uuid.h"
#include "common/net/health.h"

namespace baton::center {
namespace {

constexpr std::size_t kShardPageBytes = kFrameMetadataBytesMax / 2;
constexpr std::size_t kTopicItemsBytes = kTopicsMax * 1024;  // more than all of them take
constexpr Millis kMayReturnWithin = std::chrono::seconds(2);
// A shard that has had no leader for this long is not just electing one.
constexpr Millis kLeaderlessMax = std::chrono::seconds(5);
// The leaders of shards may report a manager as up for this long after it has died.
constexpr Millis kDeathNoticedWithin = std::chrono::seconds(3);
// In a longer gap between two looks this center stood still or heard no manager, which is nobody's time down.
constexpr Millis kLookGapMax = std::chrono::seconds(1);
// So many of a generation's shard ids are kept for new, drained and repaired managers.
constexpr std::uint32_t kShardIdsReserved = 500;

// Returns true for a topic whose founder has never led it, so that it can begin at another manager.
bool has_not_begun(const PlacedShard& shard) {
  const bool is_new_topic = !shard.owner && !shard.view.epoch && !shard.group.copies.empty();
  return is_new_topic && shard.settled && shard.group.recovers_from == 0;
}

// A drain closes the manager's shard at once, so the others must be able to take new tasks. The ledger checks
// only that enough of them exist.
Status check_drain(const Holders& holders, std::uint32_t replicas, const std::string& name) {
  bool takes_tasks = false;
  std::uint32_t others = 0;
  std::string down;
  std::string full;
  for (const auto& [store, holder] : holders) {
    if (holder.removed || holder.draining) continue;
    const bool can_store = holder.online && !holder.health.disk_full();
    if (holder.name == name) {
      takes_tasks = can_store;
    } else if (can_store) {
      ++others;
    } else {
      std::string& names = holder.online ? full : down;
      names += (names.empty() ? "" : ", ") + holder.name;
    }
  }
  if (!takes_tasks || (down.empty() && full.empty()) || others > replicas / 2) return {};
  return {ErrorCode::kConflict,
          "draining '" + name + "' would leave too few managers that can take new tasks; first " +
              (down.empty() ? "make room on those that are full: " + full
                            : "start those that are down: " + down)};
}

// Returns when a copy that is cut at `end` has stored its newest data, or 0. A copy that has restarted
// may not know, but the ledger has the time of its last task unless that is forgotten.
WallTime time_of_end(const Ledger& ledger, const v1::CopyBeat& copy, Offset end) {
  const WallTime told{end.value() >= copy.end() ? copy.end_wall_ms() : copy.committed_wall_ms()};
  if (told.ms != 0) return told;
  const Result<TaskView> last = ledger.find(TaskId(ShardId(copy.shard()), Offset(end.value() - 1)));
  return last.ok() ? last.value().created : WallTime();
}

Status not_heard_yet() {
  return {ErrorCode::kRetryLater, "the state of the copies is not known yet"};
}

}  // namespace

Holders ShardService::holders() const {
  Holders holders;
  std::set<std::string> running;
  std::set<StoreId> offline;
  for (const ManagerView& manager : ledger_.managers(/*removed_too=*/true)) {
    Holder& holder = holders[manager.store];
    holder = {manager.name, manager.online, manager.removed};
    holder.draining = manager.draining;
    holder.zone = manager.zone;
    if (!manager.online && down_for_.contains(manager.store))
      holder.down_for = down_for_.at(manager.store);
    const auto connection = connections_.find_open(manager.incarnation);
    holder.keeps_copies = connection && connections_.at(*connection).can_keep_copies;
    const ManagerLiveness::Beat* beat = liveness_.find(manager.incarnation);
    holder.just_left = !manager.online && !is_from_future(manager.since, {now_ms()}) &&
                       now_ms() - manager.since.ms < kMayReturnWithin.count() &&
                       std::ranges::any_of(
                           ledger_.placed_shards(),
                           [&](const PlacedShard& shard) {
                             return shard.owner == manager.store && shard.group.closing;
                           });
    if (!manager.online && !manager.removed &&
        now_ms() - manager.since.ms >= kDeathNoticedWithin.count())
      offline.insert(manager.store);
    if (beat == nullptr || !beat->copies) continue;
    holder.stopping = std::ranges::any_of(*beat->copies, &v1::CopyBeat::stopping);
    if (!manager.online) continue;
    holder.beats = &*beat->copies;
    holder.health = beat->health;
    if (beat->storage) holder.storage = &*beat->storage;
    if (holder.runs()) running.insert(holder.name);
  }
  for (auto& [store, holder] : holders)
    keep_unreached_if(holder.health,
                      [&](const std::string& name) { return running.contains(name); });
  if (!offline.empty()) mark_cut_off(std::move(offline), holders);
  return holders;
}

// An offline manager that the leader of a shard still hears is running, but cannot reach this center.
void ShardService::mark_cut_off(std::set<StoreId> offline, Holders& holders) const {
  v1::HelloOk center;
  centers_.introduce(center);
  for (const ShardState& shard : states(holders)) {
    for (const CopyState& copy : shard.copies) {
      if (copy.state == v1::CENTER_DOWN || !offline.contains(copy.copy.store)) continue;
      holders.at(copy.copy.store).health.add_cannot_reach(center.name());
      offline.erase(copy.copy.store);
    }
  }
}

std::vector<ShardState> ShardService::states(const Holders& holders) const {
  std::vector<ShardState> states;
  for (PlacedShard& shard : ledger_.placed_shards()) {
    if (shard.view.removed || shard.view.placeholder) continue;
    const auto since = leaderless_since_ms_.find(shard.view.shard);
    const bool is_overdue =
        since != leaderless_since_ms_.end() && now_ms() - since->second >= kLeaderlessMax.count();
    ShardState& state =
        states.emplace_back(state_of(std::move(shard), holders, ledger_.replicas()));
    if (!state.leader && is_overdue) state.state = v1::SHARD_UNAVAILABLE;
    state.is_stuck = state.refused || (!state.leader && is_overdue);
  }
  return states;
}

void ShardService::place_copies() {
  const PlanRules rules{ledger_.replicas(), ledger_.repair_after(), ledger_.rules() >= Rules::k7};
  if ((rules.replicas == 1 && !rules.has_moves) || placing_ > 0) return;
  const Holders known = holders();
  const std::vector<ShardState> shards = states(known);
  const auto before = std::exchange(leaderless_since_ms_, {});
  for (const ShardState& shard : shards) {
    const ShardId id = shard.shard.view.shard;
    if (!shard.leader) leaderless_since_ms_[id] = before.contains(id) ? before.at(id) : now_ms();
  }
  if (rules.has_moves) note_managers(known);
  if (rules.has_moves && rules.replicas > 1) {
    replace_absent_founders(shards, known);
    seal_oversized(shards, known);
  }
  if (placing_ > 0) return;  // The plan would rest on what is about to change.
  const CopyPlan plan = plan_copies(shards, known, rules);
  for (const PlaceCopy& command : plan.commands) {
    const std::string& to = holder_of(known, command.to).name;
    if (command.from) {
      logger_.info("moving a copy",
                   {kv("shard", command.shard), kv("from", holder_of(known, command.from).name),
                    kv("to", to), kv("reason", plan.reason)});
    } else {
      logger_.info("adding a copy",
                   {kv("shard", command.shard), kv("to", to), kv("reason", plan.reason)});
    }
    propose(command);
  }
}

void ShardService::propose(const Command& command) {
  ++placing_;
  proposer_.push_own(command, [this](Lsn, const Outcome*) { --placing_; });
}

// Counts each manager's time down. The ledger keeps its zone, which also matters while it is down.
void ShardService::note_managers(const Holders& holders) {
  const Millis gap(now_ms() - std::exchange(noted_at_ms_, now_ms()));
  const auto before = std::exchange(down_for_, {});
  for (const auto& [store, holder] : holders) {
    if (!holder.online && !holder.removed)
      down_for_[store] = before.contains(store)
                             ? before.at(store) + std::clamp(gap, Millis(0), kLookGapMax)
                             : Millis(0);
    if (holder.storage == nullptr || holder.storage->zone() == holder.zone) continue;
    const std::string& zone = holder.storage->zone();
    if (zone.empty() || validate_zone_name(zone).ok())
      propose(SetManager{.name = holder.name, .zone = zone});
  }
}

void ShardService::seal_oversized(const std::vector<ShardState>& shards, const Holders& holders) {
  const ShardState* large = find_oversized(shards, holders);
  if (large == nullptr) return;
  if (!predates(ShardId(ledger_.shards().back().value() + kShardIdsReserved),
                ledger_.generation().next())) {
    if (std::exchange(warned_of_ids_, true)) return;
    return logger_.warn(
        "large shards stay open",
        {kv("hint", "this generation has few shard ids left, so data will spread less evenly")});
  }
  logger_.info("closing a large shard",
               {kv("shard", large->shard.view.shard), kv("bytes", large->bytes)});
  propose(SetManager{.name = holders.at(large->shard.owner).name,
                     .close_shard = large->shard.view.shard});
}

// A manager may have fallen silent just before it was chosen to found a topic.
void ShardService::replace_absent_founders(const std::vector<ShardState>& shards,
                                           const Holders& holders) {
  for (const ShardState& state : shards) {
    const PlacedShard& shard = state.shard;
    if (!has_not_begun(shard)) continue;
    const StoreId founder = shard.group.copies.front().store;
    if (holders.at(founder).online || !founder_of_topic()) continue;
    propose(PlaceCopy{shard.view.shard, founder_of_topic(), founder});
  }
}

StoreId ShardService::founder_of_topic() const {
  std::map<StoreId, std::size_t> led;
  const Holders known = holders();
  for (const auto& [store, holder] : known) {
    if (holder.runs() && !holder.draining) led[store] = 0;
  }
  for (const PlacedShard& shard : ledger_.placed_shards()) {
    const auto server = led.find(shard.server);
    if (is_topic_shard(shard.view.shard) && server != led.end()) ++server->second;
  }
  const auto fewest = std::ranges::min_element(led, {}, [&](const auto& one) {
    return std::pair(!is_well(known.at(one.first).health), one.second);
  });
  return fewest == led.end() ? StoreId() : fewest->first;
}

ShardCounts ShardService::count() const {
  const Holders known = holders();
  ShardCounts counts;
  for (const ShardState& shard : states(known)) {
    v1::ShardInfo shown;
    encode_view(shard, known, &shown);
    ++counts.by_state[static_cast<std::size_t>(shown.state())];
    if (!shown.moving_from().empty() || !shown.moving_to().empty()) ++counts.moving;
    if (shown.shares_zone()) ++counts.sharing_zone;
  }
  return counts;
}

std::map<ShardId, std::string> ShardService::topic_names() const {
  std::map<ShardId, std::string> topics;
  for (const CatalogItem& item :
       ledger_.list_catalog(std::string(kTopicItems), kTopicItemsBytes).items) {
    if (item.shard && item.name.starts_with(kTopicItems))
      topics[item.shard] = item.name.substr(kTopicItems.size());
  }
  return topics;
}

void ShardService::list(const v1::ShardList& query, v1::ShardPage& page) const {
  const Holders known = holders();
  std::map<ShardId, std::string> topics = topic_names();
  std::size_t bytes = 0;
  for (const ShardState& shard : states(known)) {
    if (shard.shard.view.shard.value() <= query.after()) continue;
    if (bytes >= kShardPageBytes) return page.set_next(page.shard().rbegin()->shard());
    encode_view(shard, known, page.add_shard());
    page.mutable_shard()->rbegin()->set_topic(topics[shard.shard.view.shard]);
    bytes += page.shard().rbegin()->ByteSizeLong();
  }
}

void ShardService::amend(v1::Answer& answer) const {
  if (answer.has_center()) {
    const auto counts = count().by_state;
    v1::CenterInfo& info = *answer.mutable_center();
    info.set_replicas(ledger_.replicas());
    info.set_repair_after_ms(static_cast<std::uint64_t>(ledger_.repair_after().count()));
    info.set_finished_max(ledger_.finished_max());
    info.set_finished_kept(ledger_.finished_kept());
    info.set_backup_running(is_backing_up(holders()));
    const v1::BackupRecord backup = last_backup(ledger_);
    info.set_last_backup_wall_ms(backup.began_wall_ms());
    info.set_last_backup_bytes(backup.bytes());
    const Shortfall missing = shortfall_of(ledger_, centers_.voters());
    info.set_missing_copies(missing.copies);
    info.set_missing_centers(missing.centers);
    info.set_restore_hold(has_restore_hold(ledger_));
    info.set_shards_degraded(static_cast<std::uint32_t>(counts[v1::SHARD_DEGRADED]));
    info.set_shards_unavailable(static_cast<std::uint32_t>(counts[v1::SHARD_UNAVAILABLE]));
  }
  if (!answer.has_managers()) return;
  std::map<StoreId, v1::ManagerInfo*> rows;
  for (v1::ManagerInfo& row : *answer.mutable_managers()->mutable_manager())
    rows[StoreId(from_wire(row.store()))] = &row;
  for (const auto& [store, holder] : holders()) {
    if (!rows.contains(store)) continue;
    v1::ManagerInfo& row = *rows[store];
    *row.mutable_health() = holder.health;
    if (holder.storage == nullptr) continue;
    row.set_room_bytes(holder.storage->room_bytes());
    for (const v1::ShardSize& size : holder.storage->size())
      row.set_bytes(row.bytes() + size.bytes());
  }
  for (const ShardState& shard : states({})) {
    if (is_topic_shard(shard.shard.view.shard)) continue;
    if (const auto server = rows.find(shard.shard.server);
        server != rows.end() && !shard.shard.view.moved_to.empty())
      server->second->set_waiting(server->second->waiting() + shard.shard.view.waiting);
    for (const CopyState& copy : shard.copies) {
      if (const auto row = rows.find(copy.copy.store); row != rows.end())
        row->second->add_copy(shard.shard.view.shard.value());
    }
  }
}

Status ShardService::check(const v1::Query& query) const {
  if (query.has_manager_remove()) return check_removal(query.manager_remove().name());
  if (query.has_manager_drain() && !query.manager_drain().cancel())
    return check_drain(holders(), ledger_.replicas(), query.manager_drain().name());
  if (query.center_set().replicas() <= ledger_.replicas()) return {};
  const auto up = std::ranges::count_if(ledger_.managers(), [](const ManagerView& manager) {
    return manager.online && !manager.draining;
  });
  if (std::cmp_greater_equal(up, kCopiesOfShard)) return {};
  return {ErrorCode::kConflict,
          "three copies need three managers that are up, and there are " + std::to_string(up)};
}

// The ledger refuses an unknown manager, and one that is up.
Status ShardService::check_removal(const std::string& name) const {
  const Holders known = holders();
  const auto leaving = std::ranges::find_if(known, [&](const auto& holder) {
    return holder.second.name == name && !holder.second.removed && !holder.second.online;
  });
  if (leaving == known.end()) return {};
  const StoreId store = leaving->first;
  std::string shards;
  std::string repair = "see `baton shard recover`";
  for (const ShardState& shard : states(known)) {
    const ShardGroup& group = shard.shard.group;
    const Copy* own = group.in(store);
    if (own == nullptr || !own->voter || shard.has_majority(store)) continue;
    const bool may_move =
        ledger_.rules() >= Rules::k7 && group.awaits_copies && has_not_begun(shard.shard);
    if (may_move && founder_of_topic())
      return {ErrorCode::kRetryLater, "a new topic is moving away from this manager"};
    // It has no task, unless the ledger was restored from before it began to take them.
    if (group.awaits_copies && !predates(shard.shard.view.shard, ledger_.generation())) continue;
    if (shard.unheard) return not_heard_yet();
    const auto is_other = [&](const Copy& copy) {
      return copy.member && copy.store != store && known.contains(copy.store) &&
             !known.at(copy.store).removed;
    };
    // If no copy is up but an empty learner, all may be gone for good, and nothing could be recovered.
    const CopyState* best = shard.best();
    if (best == nullptr || (!best->copy.voter && best->beat->last_index() == 0)) continue;
    if (std::ranges::none_of(group.copies, is_other)) continue;
    if (!shard.tails_to_trust().empty())
      repair =
          "restart the doubtful ones with --trust-tail, which loses what only " + name + " had";
    shards += (shards.empty() ? "" : ", ") + std::to_string(shard.shard.view.shard.value());
  }
  if (shards.empty()) return {};
  return {ErrorCode::kConflict, "without manager " + name + " these shards have no majority: " +
                                    shards + "; start their other managers, or " + repair};
}

Result<v1::RemovalLoss> ShardService::foresee_removal(const std::string& name) const {
  BATON_RETURN_IF_ERROR(check_removal(name));
  return loss_by_removal(ledger_, holders(), topic_names(), name);
}

Result<RecoverShard> ShardService::plan_recovery(ShardId shard, v1::ShardRecovery& told) const {
  const Holders known = holders();
  const std::vector<ShardState> all = states(known);
  const auto found =
      std::ranges::find(all, shard, [](const auto& one) { return one.shard.view.shard; });
  const std::string name = "shard " + std::to_string(shard.value());
  if (found == all.end()) return Status(ErrorCode::kNotFound, "there is no " + name);
  if (found->unheard) return not_heard_yet();
  if (!found->needs_recovery)
    return Status(ErrorCode::kConflict, name + " has a majority, and needs no recovery");
  if (found->in_flux)
    return Status(ErrorCode::kRetryLater, "a manager of " + name + " is stopping or reconnecting");
  const CopyState* best = found->best();
  if (best == nullptr) {
    return Status(ErrorCode::kConflict,
                  "no copy of " + name + " is up; if all are gone for good, remove " +
                      (is_topic_shard(shard) ? "the topic" : "their managers"));
  }
  const ShardView& view = found->shard.view;
  const std::uint64_t stored = std::max(view.created_hi, view.durable_end).value();
  // Its tail may be one that a later term has cut, and filled with other tasks.
  std::uint64_t end = best->beat->end();
  for (const LifeStart& start : found->shard.starts) {
    if (start.epoch.value() > best->beat->last_term()) end = std::min(end, start.from.value());
  }
  end = std::max({end, best->beat->committed(), std::uint64_t{1}});
  told.set_shard(shard.value());
  told.set_manager(known.at(best->copy.store).name);
  told.set_end(end);
  told.set_end_wall_ms(time_of_end(ledger_, *best->beat, Offset(end)).ms);
  told.set_missing(stored - std::min(stored, end));
  for (const StoreId store : found->tails_to_trust()) told.add_trust_tail(known.at(store).name);
  return RecoverShard{shard, best->copy.store, Offset(end)};
}

}  // namespace baton::center
