// Lineage: the entries at which the ledger's generations began. It translates between the log's
// indexes, which go on without a gap after a restore, and the public ones, which jump.
#pragma once

#include <algorithm>
#include <cstdint>
#include <limits>
#include <optional>
#include <vector>

#include "common/base/generations.h"

namespace baton::center {

struct Lineage {
  struct Start {
    Generation generation;
    Lsn first;
  };
  static constexpr Lsn kNoEnd{std::numeric_limits<std::uint64_t>::max()};

  std::vector<Start> restores;  // in order; the first generation is not listed

  // Returns the start of the entry's generation.
  [[nodiscard]] Start start_of(Lsn index) const {
    const auto next = std::ranges::upper_bound(restores, index, {}, &Start::first);
    return next == restores.begin() ? Start{Generation(1), Lsn(1)} : *(next - 1);
  }
  // Returns the first later entry of another generation, or kNoEnd.
  [[nodiscard]] Lsn end_of(Lsn index) const {
    const auto next = std::ranges::upper_bound(restores, index, {}, &Start::first);
    return next == restores.end() ? kNoEnd : next->first;
  }
  [[nodiscard]] std::uint64_t publish(Lsn index) const {
    return public_index(start_of(index).generation, index);
  }

  struct Place {
    Lsn index;
    bool after_gap = false;  // A restore has lost the entry. `index` is the next that is kept.
  };
  // Finds the entry with a public index. Returns nothing if its generation has not begun here.
  [[nodiscard]] std::optional<Place> find(std::uint64_t published) const {
    const Generation generation(static_cast<std::uint32_t>(published >> kIndexBits) + 1);
    const Lsn index(std::max<std::uint64_t>(1, published - public_index(generation, Lsn())));
    if (start_of(index).generation == generation) return Place{index};
    const auto next = std::ranges::find_if(restores, [&](const Start& start) {
      return public_index(start.generation, start.first) > published;
    });
    return next == restores.end() ? std::nullopt : std::optional(Place{next->first, true});
  }
};

}  // namespace baton::center
