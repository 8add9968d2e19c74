// The state of a shard and its copies: what the ledger records, joined with the managers' last beats.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "proto/center.pb.h"

#include "center/core/views.h"

namespace baton::center {

struct Holder {
  std::string name;
  bool online = false;
  bool removed = false;
  bool keeps_copies = false;  // It is connected, and its program can.
  // Null unless it is online, and has sent a beat in this term.
  const std::vector<v1::CopyBeat>* beats = nullptr;
  bool stopping = false;
  bool just_left = false;  // for a moment, to get a new shard in place of one that closes
  v1::Health health{};     // Names only managers that run, or this center if it is offline.
  bool draining = false;
  std::string zone{};
  Millis down_for{0};  // Counts only since this center has begun to lead.
  const v1::Storage* storage =
      nullptr;  // Null unless it is online, and has told that in this term.

  [[nodiscard]] bool runs() const { return online && keeps_copies && !stopping; }
};
using Holders = std::map<StoreId, Holder>;

struct CopyState {
  Copy copy;
  v1::CenterState state = v1::CENTER_DOWN;
  std::uint64_t lag = 0;
  const v1::CopyBeat* beat = nullptr;  // its own
  v1::Health health{};                 // Its manager's. Omits managers without this shard.
  std::uint64_t bytes = 0;
};

struct ShardState {
  PlacedShard shard;
  std::vector<CopyState> copies;  // With one copy, that of the owner.
  StoreId leader;
  std::uint64_t bytes = 0;  // of its largest copy
  bool refused = false;     // The ledger finds that the leader has lost tasks.
  bool is_stuck = false;    // It has had no accepted leader for longer than an election takes.
  bool unheard = false;     // A manager that is online has not told of its copy yet.
  bool in_flux =
      false;  // One has just left, or is stopping: it counts as down, but may not stay so.
  bool needs_recovery =
      true;  // The copies that are up cannot go on, even if they reach each other.
  v1::ShardState state = v1::SHARD_UNAVAILABLE;
  // It is degraded only by a move that costs it no copy, so operators see it as ok.
  bool moves_safely = false;

  // Returns true if a majority of the voters is up or catching up, not counting that store.
  [[nodiscard]] bool has_majority(StoreId without = {}) const;
  // Returns the copy with the best log among those that the center hears of, or null.
  [[nodiscard]] const CopyState* best() const;
  // Returns the doubtful voters if their votes would give the shard the majority that it lacks.
  [[nodiscard]] std::vector<StoreId> tails_to_trust() const;
};

// A restored ledger may list copies in stores that it does not know. Those count as removed.
const Holder& holder_of(const Holders& holders, StoreId store);
bool is_backing_up(const Holders& holders);
// Returns how many wanted copies share the zone of `store`, not counting those in `store` and `leaving`.
std::size_t zone_mates(const ShardState& shard, const Holders& holders, StoreId store,
                       StoreId leaving = {});

ShardState state_of(PlacedShard shard, const Holders& holders, std::uint32_t replicas);
void encode_view(const ShardState& state, const Holders& holders, v1::ShardInfo* wire);

}  // namespace baton::center
