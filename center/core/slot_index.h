// SlotIndex: an open-addressing hash index over the slots of a table.
//
// The table supplies hashing and comparison: `place` is the hash of the key to find, and
// `place_of(slot)` returns the hash of a row. The index cannot be iterated, so its order has no
// effect.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "center/core/slot_table.h"
#include "common/base/paged_vector.h"

namespace baton::center {

class SlotIndex {
 public:
  // Returns the slot for which `is(slot)` is true, or kNoSlot.
  template <class Is>
  [[nodiscard]] std::uint32_t find(std::uint64_t place, Is&& is) const {
    if (slots_.empty()) return kNoSlot;
    std::size_t at = place & mask();
    while (slots_[at] != kNoSlot && !is(slots_[at])) at = next(at);
    return slots_[at];
  }

  // REQUIRES: the slot is not in the index.
  template <class PlaceOf>
  void add(std::uint32_t slot, PlaceOf&& place_of) {
    if (slots_.empty() || (size_ + 1) * 4 > slots_.size() * 3) grow(place_of);
    put(slot, place_of(slot));
    ++size_;
  }

  // Shifts later entries back so that no search stops at the gap. REQUIRES: the slot is in the
  // index.
  template <class PlaceOf>
  void remove(std::uint32_t slot, PlaceOf&& place_of) {
    std::size_t gap = place_of(slot) & mask();
    while (slots_[gap] != slot) gap = next(gap);
    for (std::size_t at = next(gap); slots_[at] != kNoSlot; at = next(at)) {
      const std::size_t home = place_of(slots_[at]) & mask();
      if (((at - home) & mask()) < ((at - gap) & mask())) continue;  // the gap is before its home
      slots_.edit(gap) = slots_[at];
      gap = at;
    }
    slots_.edit(gap) = kNoSlot;
    --size_;
  }

  [[nodiscard]] std::size_t memory_bytes() const { return slots_.memory_bytes(); }

 private:
  static constexpr std::size_t kSizeMin = 1024;

  [[nodiscard]] std::size_t mask() const { return slots_.size() - 1; }
  [[nodiscard]] std::size_t next(std::size_t at) const { return (at + 1) & mask(); }

  void put(std::uint32_t slot, std::uint64_t place) {
    std::size_t at = place & mask();
    while (slots_[at] != kNoSlot) at = next(at);
    slots_.edit(at) = slot;
  }

  template <class PlaceOf>
  void grow(PlaceOf&& place_of) {
    const PagedVector<std::uint32_t> old = slots_;
    const std::size_t size = std::max(kSizeMin, old.size() * 2);
    slots_ = PagedVector<std::uint32_t>();
    slots_.resize(size);
    for (std::size_t at = 0; at < size; ++at) slots_.edit(at) = kNoSlot;
    for (std::size_t at = 0; at < old.size(); ++at) {
      if (old[at] != kNoSlot) put(old[at], place_of(old[at]));
    }
  }

  PagedVector<std::uint32_t> slots_;  // the size is a power of two; kNoSlot means empty
  std::size_t size_ = 0;
};

}  // namespace baton::center
