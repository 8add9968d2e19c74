#include "center/service/shards/shard_states.h"

#include <algorithm>
#include <utility>

#include "common/base/generations.h"
#include "common/net/health.h"

namespace baton::center {
namespace {

std::uint64_t size_at(const Holder& holder, ShardId shard) {
  if (holder.storage == nullptr) return 0;
  const auto& sizes = holder.storage->size();
  const auto found = std::ranges::find(sizes, shard.value(), &v1::ShardSize::shard);
  return found == sizes.end() ? 0 : found->bytes();
}

const v1::CopyBeat* beat_of(const Holder& holder, ShardId shard, const Copy& copy) {
  if (holder.beats == nullptr) return nullptr;
  const auto found = std::ranges::find_if(*holder.beats, [&](const v1::CopyBeat& beat) {
    return beat.shard() == shard.value() && beat.id() == copy.id;
  });
  return found == holder.beats->end() ? nullptr : &*found;
}

// The leader knows best, also of a copy that the center does not hear.
void take_leaders_view(ShardState& state) {
  const CopyState* leader = nullptr;
  for (const CopyState& copy : state.copies) {
    if (copy.beat != nullptr && copy.beat->progress_size() > 0 &&
        (leader == nullptr || copy.beat->term() > leader->beat->term()))
      leader = &copy;
  }
  if (leader == nullptr) return;
  state.leader = leader->copy.store;
  state.refused = leader->beat->refused();
  const auto& told = leader->beat->progress();
  for (CopyState& copy : state.copies) {
    const auto progress = std::ranges::find(told, copy.copy.id, &v1::CopyProgress::id);
    copy.state = progress == told.end() ? v1::CENTER_DOWN : progress->state();
    copy.lag = progress == told.end() ? leader->beat->last_index() : progress->lag();
  }
}

// The target may be behind, and the source may be gone once the target votes.
bool is_safe_move(const ShardState& shard, const Holders& holders, std::uint32_t replicas) {
  std::uint32_t sound_voters = 0;
  bool has_source = false;
  for (const CopyState& state : shard.copies) {
    const Copy& copy = state.copy;
    const bool is_up =
        copy.voter ? state.state == v1::CENTER_UP : holder_of(holders, copy.store).runs();
    const bool is_sound = is_up && is_well(state.health);
    if (copy.wanted && !is_sound) return false;
    if (copy.voter && is_sound) ++sound_voters;
    has_source |= !copy.wanted;
  }
  return shard.leader && has_source && sound_voters >= replicas;
}

}  // namespace

const Holder& holder_of(const Holders& holders, StoreId store) {
  static const Holder kUnknown{.name = {}, .removed = true};
  const auto found = holders.find(store);
  return found == holders.end() ? kUnknown : found->second;
}

bool is_backing_up(const Holders& holders) {
  return std::ranges::any_of(holders, [](const auto& holder) {
    return holder.second.storage != nullptr && holder.second.storage->holds_for_backup();
  });
}

std::size_t zone_mates(const ShardState& shard, const Holders& holders, StoreId store,
                       StoreId leaving) {
  const std::string& zone = holder_of(holders, store).zone;
  if (zone.empty()) return 0;
  return static_cast<std::size_t>(std::ranges::count_if(shard.copies, [&](const CopyState& state) {
    const Copy& copy = state.copy;
    return copy.wanted && copy.store != store && copy.store != leaving &&
           holder_of(holders, copy.store).zone == zone;
  }));
}

bool ShardState::has_majority(StoreId without) const {
  std::size_t voters = 0;
  std::size_t up = 0;
  for (const CopyState& copy : copies) {
    if (!copy.copy.voter) continue;
    ++voters;
    if (copy.copy.store != without && copy.state >= v1::CENTER_BEHIND) ++up;
  }
  return 2 * up > voters;
}

const CopyState* ShardState::best() const {
  const auto rank = [](const CopyState& copy) {
    return std::pair(copy.beat->last_term(), copy.beat->last_index());
  };
  const CopyState* best = nullptr;
  for (const CopyState& copy : copies) {
    if (copy.beat != nullptr && (best == nullptr || rank(copy) > rank(*best))) best = &copy;
  }
  return best;
}

std::vector<StoreId> ShardState::tails_to_trust() const {
  if (has_majority() || refused || shard.group.recovers_from != 0) return {};
  ShardState trusted = *this;
  std::vector<StoreId> doubtful;
  for (CopyState& copy : trusted.copies) {
    if (!copy.copy.voter || copy.state != v1::CENTER_DOUBTFUL) continue;
    copy.state = v1::CENTER_UP;
    doubtful.push_back(copy.copy.store);
  }
  return trusted.has_majority() ? doubtful : std::vector<StoreId>();
}

ShardState state_of(PlacedShard shard, const Holders& holders, std::uint32_t replicas) {
  ShardState state{.shard = std::move(shard), .copies = {}, .leader = {}};
  const PlacedShard& placed = state.shard;
  std::vector<Copy> copies = placed.group.copies;
  if (copies.empty() && placed.owner)
    copies.push_back({kOwnersCopy, placed.owner, true, true, true});
  const auto has_copy = [&](const std::string& name) {
    return std::ranges::any_of(
        copies, [&](const Copy& copy) { return holder_of(holders, copy.store).name == name; });
  };
  for (const Copy& copy : copies) {
    const Holder& holder = holder_of(holders, copy.store);
    CopyState& added = state.copies.emplace_back(CopyState{.copy = copy, .health = holder.health});
    if (holder.online) keep_unreached_if(added.health, has_copy);
    added.beat = beat_of(holder, placed.view.shard, copy);
    added.bytes = size_at(holder, placed.view.shard);
    state.bytes = std::max(state.bytes, added.bytes);
    state.unheard |= holder.online && holder.beats == nullptr;
    state.in_flux |= holder.just_left || (holder.online && holder.stopping);
    if (added.beat != nullptr) {
      added.state = added.beat->doubtful() ? v1::CENTER_DOUBTFUL : v1::CENTER_UP;
    } else if (holder.online && copy.id == kOwnersCopy && !placed.group.has_rivals()) {
      added.state = v1::CENTER_UP;  // It is no group yet.
      state.leader = copy.store;
    }
  }
  take_leaders_view(state);
  for (CopyState& copy : state.copies) {
    if (holder_of(holders, copy.copy.store).stopping) copy.state = v1::CENTER_DOWN;
  }
  const auto is_complete = [](const CopyState& copy) {
    return copy.copy.wanted && copy.copy.voter && copy.state == v1::CENTER_UP &&
           is_well(copy.health);
  };
  state.needs_recovery = !state.has_majority() || state.refused || placed.group.recovers_from != 0;
  if (!state.needs_recovery) {
    const bool ok = state.leader && state.copies.size() >= replicas &&
                    std::ranges::all_of(state.copies, is_complete);
    state.state = ok ? v1::SHARD_OK : v1::SHARD_DEGRADED;
    state.moves_safely = is_safe_move(state, holders, replicas);
  }
  return state;
}

void encode_view(const ShardState& state, const Holders& holders, v1::ShardInfo* wire) {
  const ShardView& view = state.shard.view;
  wire->set_shard(view.shard.value());
  if (const Holder& owner = holder_of(holders, state.shard.owner); !owner.removed)
    wire->set_owner(owner.name);
  if (state.leader) wire->set_leader(holder_of(holders, state.leader).name);
  wire->set_term(view.epoch.value());
  wire->set_state(state.moves_safely ? v1::SHARD_OK : state.state);
  wire->set_tasks(view.waiting);
  wire->set_sealed(view.sealed);
  wire->set_bytes(state.bytes);
  for (const CopyState& copy : state.copies) {
    v1::CopyInfo* row = wire->add_copy();
    row->set_manager(holder_of(holders, copy.copy.store).name);
    row->set_role(copy.copy.voter ? v1::CENTER_VOTER : v1::CENTER_STANDBY);
    if (copy.copy.store == state.leader) row->set_role(v1::CENTER_LEADER);
    row->set_state(copy.state);
    // The leader does not hear this copy, but the center does, and lists its manager as up.
    if (copy.state == v1::CENTER_DOWN && copy.beat != nullptr &&
        holder_of(holders, copy.copy.store).runs())
      row->set_state(v1::CENTER_BEHIND);
    *row->mutable_health() = copy.health;
    row->set_lag(copy.lag);
    row->set_zone(holder_of(holders, copy.copy.store).zone);
    row->set_bytes(copy.bytes);
    if (!copy.copy.wanted) wire->set_moving_from(row->manager());
    if (copy.copy.wanted && !copy.copy.voter) wire->set_moving_to(row->manager());
    if (copy.copy.wanted && zone_mates(state, holders, copy.copy.store) > 0)
      wire->set_shares_zone(true);
  }
  std::ranges::sort(*wire->mutable_copy(), {}, &v1::CopyInfo::manager);
}

}  // namespace baton::center
