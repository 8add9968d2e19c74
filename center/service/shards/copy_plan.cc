#include "center/service/shards/copy_plan.h"

#include <algorithm>
#include <map>
#include <optional>
#include <tuple>

#include "common/base/generations.h"
#include "common/net/health.h"

namespace baton::center {
namespace {

using Loads = std::map<StoreId, std::size_t>;  // of the managers that can take a copy now

bool holds(const ShardState& shard, StoreId store) {
  return std::ranges::any_of(shard.copies,
                             [store](const CopyState& copy) { return copy.copy.store == store; });
}

void fill_up(const ShardState& shard, const Holders& holders, Loads& loads,
             std::vector<PlaceCopy>& plan) {
  const PlacedShard& placed = shard.shard;
  if (placed.forgotten || placed.group.recovers_from != 0 ||
      (placed.group.copies.empty() && !loads.contains(placed.owner)))
    return;
  std::vector<StoreId> free;
  for (const auto& [store, load] : loads) {
    const Copy* copy = placed.group.in(store);
    if (copy != nullptr ? !copy->wanted : !holds(shard, store)) free.push_back(store);
  }
  // A copy that was moving away comes first, because it has the tasks already. Sick managers come last.
  std::ranges::sort(free, {}, [&](StoreId store) {
    return std::tuple(!holds(shard, store), !is_well(holders.at(store).health), loads.at(store),
                      store);
  });
  std::size_t wanted = placed.group.copies.empty() ? 1 : placed.group.count(&Copy::wanted);
  for (const StoreId store : free) {
    if (wanted++ >= kCopiesOfShard) return;
    plan.push_back({placed.view.shard, store});
    ++loads.at(store);
  }
}

// Of the moves that narrow the widest gap, takes the one with the fewest tasks. A topic may have
// any size, and comes last.
std::optional<PlaceCopy> even_out(const std::vector<ShardState>& shards, const Loads& loads) {
  if (loads.empty()) return std::nullopt;
  const auto& [to, fewest] = *std::ranges::min_element(loads, {}, &Loads::value_type::second);
  std::optional<PlaceCopy> move;
  std::pair<std::size_t, std::uint64_t> best;
  for (const ShardState& shard : shards) {
    if (holds(shard, to)) continue;
    for (const CopyState& copy : shard.copies) {
      const auto from = loads.find(copy.copy.store);
      if (from == loads.end() || from->first == shard.shard.owner || from->second < fewest + 2)
        continue;
      const std::pair rank(from->second,
                           is_topic_shard(shard.shard.view.shard) ? 0 : ~shard.shard.view.waiting);
      if (move && rank <= best) continue;
      move = PlaceCopy{shard.shard.view.shard, to, from->first};
      best = rank;
    }
  }
  return move;
}

}  // namespace

std::vector<PlaceCopy> plan_copies(const std::vector<ShardState>& shards, const Holders& holders) {
  Loads loads;
  for (const auto& [store, holder] : holders) {
    if (holder.online && holder.keeps_copies) loads[store] = 0;
  }
  for (const ShardState& shard : shards) {
    for (const CopyState& copy : shard.copies) {
      const auto load = loads.find(copy.copy.store);
      if (copy.copy.wanted && load != loads.end()) ++load->second;
    }
  }
  std::vector<PlaceCopy> plan;
  for (const ShardState& shard : shards) fill_up(shard, holders, loads, plan);
  const auto is_ok = [](const ShardState& shard) { return shard.state == v1::SHARD_OK; };
  if (!plan.empty() || !std::ranges::all_of(shards, is_ok)) return plan;
  std::erase_if(loads, [&](const auto& load) { return !is_well(holders.at(load.first).health); });
  if (const std::optional<PlaceCopy> move = even_out(shards, loads)) plan.push_back(*move);
  return plan;
}

}  // namespace baton::center
