// The rule by which the ledger accepts a sole voter after two. The manager asks it before such a copy leads.
#pragma once

#include <cstddef>
#include <cstdint>

#include "common/base/generations.h"

namespace baton {

// What the ledger knows of a shard's configuration.
struct KnownVoters {
  std::size_t count = 0;
  std::uint64_t version = 0;
  bool include_copy = false;     // the copy that takes itself for the sole voter
  bool are_from_backup = false;  // A restored ledger may have missed later moves and recoveries.
};

// The move of a single copy ends when its source leaves. An old directory has an older configuration.
constexpr bool ends_move(const KnownVoters& known, std::uint64_t version) {
  const bool follows = known.include_copy && version >> kIndexBits == known.version >> kIndexBits;
  return known.count == 2 && version > known.version && (follows || known.are_from_backup);
}

}  // namespace baton
