#include "center/service/shards/copy_plan.h"

#include <algorithm>
#include <optional>
#include <tuple>

#include "center/service/shards/manager_loads.h"
#include "common/base/generations.h"
#include "common/net/health.h"

namespace baton::center {
namespace {

constexpr Millis kRestartTakes = std::chrono::seconds(5);
// A move gets another target if its own has been down for this long.
constexpr Millis kTargetDownMax = std::chrono::seconds(30);
// A single copy depends on two machines at the end of its move. So it moves only to a much emptier disk.
constexpr double kSingleCopyFillGap = 0.2;

bool holds(const ShardState& shard, StoreId store) {
  return std::ranges::any_of(shard.copies,
                             [store](const CopyState& copy) { return copy.copy.store == store; });
}

std::size_t count_wanted(const ShardState& shard) {
  return static_cast<std::size_t>(
      std::ranges::count_if(shard.copies, [](const CopyState& copy) { return copy.copy.wanted; }));
}

bool has_learner(const ShardState& shard) {
  return std::ranges::any_of(shard.copies, [](const CopyState& copy) { return !copy.copy.voter; });
}

// A topic without an epoch has not begun.
bool can_change(const ShardState& shard) {
  const PlacedShard& placed = shard.shard;
  return shard.leader && !shard.needs_recovery && !placed.forgotten &&
         (placed.owner || placed.view.epoch);
}

// Unlike the state `ok`, this allows a full disk, since a move is what relieves it.
bool is_at_rest(const ShardState& shard) {
  return can_change(shard) && std::ranges::all_of(shard.copies, [](const CopyState& copy) {
           return copy.copy.wanted && copy.copy.voter && copy.state == v1::CENTER_UP &&
                  !copy.health.disk_slow() && copy.health.cannot_reach().empty();
         });
}

class CopyPlanner {
 public:
  CopyPlanner(const std::vector<ShardState>& shards, const Holders& holders, const PlanRules& rules)
      : shards_(shards), holders_(holders), rules_(rules), loads_(shards, holders) {}

  CopyPlan plan() {
    std::vector<PlaceCopy> plan;
    for (const ShardState& shard : shards_) fill_up(shard, plan);
    return plan.empty() ? next_move() : CopyPlan{plan, "too few copies"};
  }

 private:
  using Move = std::optional<PlaceCopy>;
  using Reason = Move (CopyPlanner::*)(const ShardState&, const Copy&) const;

  // In the order of urgency.
  [[nodiscard]] CopyPlan next_move() const {
    if (std::ranges::any_of(shards_, &ShardState::unheard)) return {};
    if (const Move move = first(&CopyPlanner::drop_surplus)) return {{*move}, "too many copies"};
    if (std::ranges::any_of(shards_, [this](const ShardState& shard) { return is_moving(shard); }))
      return {};
    if (const Move move = first(&CopyPlanner::change_target))
      return {{*move}, "the first target is unfit"};
    if (const Move move = first(&CopyPlanner::repair)) return {{*move}, "repair"};
    if (const Move move = first(&CopyPlanner::drain_single_topic)) return {{*move}, "drain"};
    if (is_backing_up(holders_)) return {};
    if (const Move move = first(&CopyPlanner::drain)) return {{*move}, "drain"};
    if (!std::ranges::all_of(shards_, is_at_rest)) return {};
    if (const Move move = first(&CopyPlanner::separate_zones)) return {{*move}, "zones"};
    if (const Move move = balance()) return {{*move}, "balance"};
    return {};
  }

  // Returns the move of the first wanted copy that has this reason to move, and a place to go.
  [[nodiscard]] Move first(Reason reason) const {
    if (!rules_.has_moves) return {};
    for (const ShardState& shard : shards_) {
      for (const CopyState& copy : shard.copies) {
        if (!copy.copy.wanted || !can_change(shard)) continue;
        if (const Move move = (this->*reason)(shard, copy.copy)) return move;
      }
    }
    return {};
  }

  // A move can end without its source, unless that leads or the other voters have no majority.
  [[nodiscard]] bool is_spare_source(const ShardState& shard, const std::string& manager) const {
    return shard.shard.group.count(&Copy::voter) > 2 &&
           std::ranges::any_of(shard.copies, [&](const CopyState& state) {
             return !state.copy.wanted && state.copy.store != shard.leader &&
                    holder_of(holders_, state.copy.store).name == manager;
           });
  }

  // A move that waits for a manager does not count, so that it holds up no other. One that only waits for an
  // election or a restart does.
  [[nodiscard]] bool is_moving(const ShardState& shard) const {
    const auto is_needed = [&](const std::string& name) { return !is_spare_source(shard, name); };
    const auto holds_up = [&](const CopyState& state) {
      const Holder& holder = holder_of(holders_, state.copy.store);
      const bool is_away = holder.removed || holder.down_for >= kRestartTakes ||
                           std::ranges::any_of(state.health.cannot_reach(), is_needed);
      const bool takes_nothing = holder.health.disk_full() && state.state != v1::CENTER_UP;
      return state.copy.wanted &&
             (is_away || takes_nothing || (!state.copy.voter && holder.draining));
    };
    const auto is_being_filled = [&](const CopyState& state) {
      return state.copy.wanted && !state.copy.voter && state.state != v1::CENTER_UP &&
             !holds_up(state);
    };
    const bool is_changing = has_learner(shard) || shard.copies.size() > count_wanted(shard);
    if (!is_changing || count_wanted(shard) < rules_.replicas || shard.shard.forgotten ||
        shard.is_stuck)
      return false;
    return std::ranges::any_of(shard.copies, is_being_filled) ||
           std::ranges::none_of(shard.copies, holds_up);
  }

  // ---- targets ----

  [[nodiscard]] bool can_take(const ShardState& shard, StoreId store) const {
    const Holder& holder = holders_.at(store);
    return holder.runs() && is_well(holder.health) && loads_.has_room(store, shard);
  }

  // A copy that was moving away comes first, because it has the data already. Then come the managers that are well
  // and have room, those in a zone without a copy, and the emptiest.
  [[nodiscard]] StoreId best_target(const ShardState& shard, StoreId leaving) const {
    std::vector<StoreId> free = loads_.stores();
    for (const CopyState& copy : shard.copies) {
      if (copy.copy.wanted) std::erase(free, copy.copy.store);
    }
    const auto best = std::ranges::min_element(free, {}, [&](StoreId store) {
      return std::tuple(!holds(shard, store), !can_take(shard, store),
                        zone_mates(shard, holders_, store, leaving),
                        loads_.load_with(store, shard));
    });
    return best == free.end() ? StoreId() : *best;
  }

  [[nodiscard]] Move move_away(const ShardState& shard, const Copy& copy) const {
    const StoreId to = best_target(shard, copy.store);
    if (!to || (!holds(shard, to) && !can_take(shard, to))) return {};
    return PlaceCopy{shard.shard.view.shard, to, copy.store};
  }

  // A missing copy goes even to a sick manager, if there is no other.
  void fill_up(const ShardState& shard, std::vector<PlaceCopy>& plan) {
    const PlacedShard& placed = shard.shard;
    const Holder& owner = holder_of(holders_, placed.owner);
    if (count_wanted(shard) >= rules_.replicas || placed.forgotten ||
        placed.group.recovers_from != 0 ||
        (placed.group.copies.empty() && !(owner.online && owner.keeps_copies)))
      return;
    for (ShardState planned = shard; count_wanted(planned) < rules_.replicas;) {
      const StoreId to = best_target(planned, {});
      if (!to) return;
      plan.push_back({placed.view.shard, to});
      loads_.add(to, shard);
      planned.copies.push_back({.copy = {.store = to, .wanted = true}});
    }
  }

  // ---- the reasons for a move ----

  // A ledger that was restored during a move wants both its source and its target.
  [[nodiscard]] Move drop_surplus(const ShardState& shard, const Copy& copy) const {
    if (count_wanted(shard) <= rules_.replicas || is_pinned(shard, copy)) return {};
    // A topic with three copies in a cluster with one: the ledger is yet to learn that the cluster has grown.
    if (count_wanted(shard) == kCopiesOfShard || (copy.voter && has_learner(shard))) return {};
    return PlaceCopy{shard.shard.view.shard, {}, copy.store};
  }

  [[nodiscard]] Move change_target(const ShardState& shard, const Copy& copy) const {
    const Holder& holder = holder_of(holders_, copy.store);
    const bool is_unfit =
        holder.draining || holder.health.disk_full() || holder.down_for >= kTargetDownMax;
    return !copy.voter && is_unfit ? move_away(shard, copy) : Move();
  }

  [[nodiscard]] Move repair(const ShardState& shard, const Copy& copy) const {
    const Millis down_for = holder_of(holders_, copy.store).down_for;
    const bool is_due = rules_.repair_after > Millis(0) && down_for >= rules_.repair_after;
    return is_due && shard.has_majority(copy.store) ? move_away(shard, copy) : Move();
  }

  [[nodiscard]] Move drain(const ShardState& shard, const Copy& copy) const {
    return holder_of(holders_, copy.store).draining && !has_learner(shard) ? move_away(shard, copy)
                                                                           : Move();
  }

  // Its subscriptions stand still until it has moved, because a draining leader has no shard for their tasks.
  [[nodiscard]] Move drain_single_topic(const ShardState& shard, const Copy& copy) const {
    return rules_.replicas == 1 && is_topic_shard(shard.shard.view.shard) ? drain(shard, copy)
                                                                          : Move();
  }

  [[nodiscard]] Move separate_zones(const ShardState& shard, const Copy& copy) const {
    const std::size_t mates = zone_mates(shard, holders_, copy.store);
    const Move move = mates == 0 || is_pinned(shard, copy) ? Move() : move_away(shard, copy);
    return move && zone_mates(shard, holders_, move->to, copy.store) < mates ? move : Move();
  }

  // Of the moves that gain the most, takes the one with the fewest tasks.
  [[nodiscard]] Move balance() const {
    Move best;
    std::pair<double, std::uint64_t> best_rank;
    for (const ShardState& shard : shards_) {
      for (const CopyState& state : shard.copies) {
        const StoreId from = state.copy.store;
        if (is_pinned(shard, state.copy) || !loads_.contains(from)) continue;
        const Move move = move_away(shard, state.copy);
        if (!move ||
            zone_mates(shard, holders_, move->to, from) > zone_mates(shard, holders_, from))
          continue;
        if (rules_.replicas == 1 && loads_.fill(from) - loads_.fill(move->to) < kSingleCopyFillGap)
          continue;
        const std::pair rank(loads_.gain(shard, from, move->to),
                             shard.shard.owner ? ~shard.shard.view.waiting : 0);
        if (rank.first == 0 || rank <= best_rank) continue;
        best = move;
        best_rank = rank;
      }
    }
    return best;
  }

  // The owner needs its copy to append. Only a drain or a repair is worth sealing the shard for.
  [[nodiscard]] bool is_pinned(const ShardState& shard, const Copy& copy) const {
    return copy.store == shard.shard.owner && !(rules_.has_moves && shard.shard.view.sealed);
  }

  const std::vector<ShardState>& shards_;
  const Holders& holders_;
  const PlanRules rules_;
  ManagerLoads loads_;
};

}  // namespace

CopyPlan plan_copies(const std::vector<ShardState>& shards, const Holders& holders,
                     const PlanRules& rules) {
  return CopyPlanner(shards, holders, rules).plan();
}

// The owner takes no task until its next shard has three voters. So all copies of this one must be well, and
// only one manager changes its shard at a time.
const ShardState* find_oversized(const std::vector<ShardState>& shards, const Holders& holders) {
  const auto is_unready = [&](const ShardState& shard) {
    const PlacedShard& placed = shard.shard;
    const bool is_new = placed.group.awaits_copies && holder_of(holders, placed.owner).online;
    const bool is_replaced = placed.group.closing && placed.view.online;
    return shard.in_flux || is_replaced || (!placed.view.sealed && is_new);
  };
  const std::uint64_t bytes_max = ManagerLoads(shards, holders).shard_bytes_max();
  if (bytes_max == 0 || is_backing_up(holders) || std::ranges::any_of(shards, is_unready))
    return nullptr;
  const auto found = std::ranges::find_if(shards, [&](const ShardState& shard) {
    return shard.shard.view.online && shard.state == v1::SHARD_OK && shard.bytes >= bytes_max;
  });
  return found == shards.end() ? nullptr : &*found;
}

}  // namespace baton::center
