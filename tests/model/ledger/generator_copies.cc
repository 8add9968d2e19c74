// The generator's commands about copies. No other run takes a random number for them.
#include <algorithm>

#include "tests/model/ledger/generator.h"

namespace baton::center::model {

std::optional<Command> Generator::copies_command(const std::string& manager) {
  if (!copies_ || oracle_.shards.empty() || !chance(manager.empty() ? 30 : 12)) return std::nullopt;
  if (!manager.empty() && chance(97)) return lead(manager);
  if (chance(10)) return SetReplicas{chance(moves_ ? 5 : 80) ? 3U : 1U};
  if (moves_ && chance(70)) return move_command();
  const ShardId shard = any_shard();
  const OracleShard& known = oracle_.shards.at(shard);
  const StoreId other = oracle_.shards.at(any_shard()).store;
  const StoreId holder = known.copies.empty() ? other : any(known.copies).store;
  if (chance(4))
    return RecoverShard{shard, holder, Offset(1 + random_.below(known.created_hi + 2))};
  if (chance(2)) return lead(known.manager);  // invalid from the center
  if (chance(8)) return Remove{known.manager};
  return PlaceCopy{shard, other, chance(15) ? holder : StoreId()};
}

Command Generator::move_command() {
  const ShardId shard = any_shard();
  const OracleShard& known = oracle_.shards.at(shard);
  if (chance(5)) return SetReplicas{0, std::chrono::seconds(random_.below(3))};
  if (chance(5)) return SetManager{.name = known.manager, .zone = chance(70) ? "east" : ""};
  if (chance(5)) return SetManager{.name = known.manager, .close_shard = shard};
  if (chance(30)) return SetManager{.name = known.manager, .draining = chance(60)};
  if (oracle_.is_drained(oracle_.managers.at(known.manager))) return Remove{known.manager};
  const StoreId from = known.copies.empty() ? known.store : any(known.copies).store;
  return PlaceCopy{shard, chance(10) ? StoreId() : oracle_.shards.at(any_shard()).store, from};
}

// Usually the next term of a shard that the manager has a copy of, with the wanted copies.
Command Generator::lead(const std::string& manager) {
  const auto sender = oracle_.managers.find(manager);
  const StoreId store = sender == oracle_.managers.end() ? StoreId() : sender->second.store;
  std::vector<ShardId> held;
  for (const auto& [id, shard] : oracle_.shards) {
    if (std::ranges::count(shard.copies, store, &Copy::store) > 0) held.push_back(id);
  }
  const ShardId shard = held.empty() || chance(3) ? any_shard() : any(held);
  const OracleShard& known = oracle_.shards.at(shard);
  Lead c{shard,
         Epoch(std::max<std::uint64_t>(1, known.epoch.value() + (chance(75) ? 1 : 0))),
         Offset(std::max(known.created_hi, known.durable_end) + random_.below(3)),
         ++lives_,
         {}};
  if (chance(8)) c.end = Offset(1 + random_.below(known.created_hi));
  if (moves_ && chance(10)) c.roster_version = known.roster_version;
  const bool alone = chance(known.recovers_from != 0 ? 80 : 5);
  for (const Copy& copy : known.copies) {
    if (copy.store == store || (!alone && chance(copy.wanted ? 95 : 50)))
      c.seats.push_back({copy.id, copy.store, chance(85)});
  }
  c.appends = chance(manager == known.manager ? 50 : 3);
  c.empty = chance(15);
  // A shard that was assigned after the backup.
  if (oracle_.generation > 1 && chance(5)) c.shard = ShardId(oracle_.first_shard() - 1);
  return c;
}

}  // namespace baton::center::model
