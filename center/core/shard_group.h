// What the ledger knows of a shard's copies (docs/internals/copies.md). All of it is from level 6.
#pragma once

#include <algorithm>
#include <cstdint>
#include <vector>

#include "common/base/ids.h"

namespace baton::center {

struct Copy {
  std::uint64_t id = 0;  // its member id in the shard's group
  StoreId store;         // not a manager, since a restored ledger may not know that yet
  bool wanted = false;
  bool member = false;  // it was in the last roster that a leader has reported,
  bool voter = false;   // as a voter
};

struct ShardGroup {
  std::vector<Copy> copies;  // empty while only the owner has the shard
  std::uint64_t last_copy = 0;
  std::uint64_t roster_version = 0;
  // The last accepted leader: its slot and life, and the ledger's generation then.
  std::uint32_t leader = 0;
  Incarnation led_by;
  Generation led_in;
  bool awaits_copies = false;       // it has taken no task, since it never had three voters
  bool closing = false;             // it is sealed wherever a leader's log ends
  std::uint64_t recovers_from = 0;  // only this copy may lead, alone,
  std::uint32_t recovery = 0;       // with a roster of this generation,
  Offset recovery_end;              // and its records count up to here

  // Returns null if the store has no copy.
  [[nodiscard]] const Copy* in(StoreId store) const {
    const auto found = std::ranges::find(copies, store, &Copy::store);
    return found == copies.end() ? nullptr : &*found;
  }
  [[nodiscard]] std::size_t count(bool Copy::* flag) const {
    return static_cast<std::size_t>(std::ranges::count(copies, true, flag));
  }
  [[nodiscard]] bool has_rivals() const { return count(&Copy::voter) > 1; }
};

}  // namespace baton::center
