// SlotIndex: an open-addressing hash index over the slots of a table.
//
// The table supplies hashing and comparison: `place` is the hash of the key to find, and
// `place_of(slot)` returns the hash of a row. The index cannot be iterated, so its order has no
// effect.
//
// It consists of many parts that grow at different times, so that no entry has to rehash millions of rows.
#pragma once

#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

#include "center/core/tables/slot_table.h"
#include "common/base/containers/cow.h"

namespace baton::center {

class SlotIndex {
 public:
  // Returns the slot for which `is(slot)` is true, or kNoSlot.
  template <class Is>
  [[nodiscard]] std::uint32_t find(std::uint64_t place, Is&& is) const {
    if (parts_.empty()) return kNoSlot;
    const Part& part = *parts_[part_of(place)];
    std::size_t at = place & part.mask();
    while (part.slots[at] != kNoSlot && !is(part.slots[at])) at = part.next(at);
    return part.slots[at];
  }

  // REQUIRES: the slot is not in the index.
  template <class PlaceOf>
  void add(std::uint32_t slot, PlaceOf&& place_of) {
    if (parts_.empty()) parts_.assign(kParts, Cow<Part>(Part()));
    const std::uint64_t place = place_of(slot);
    Part& part = parts_[part_of(place)].edit();
    // The first part grows when it is 11/16 full, and the last at 13/16.
    if (++part.used * 16 * kParts > part.slots.size() * (11 * kParts + 2 * part_of(place)))
      part.resize(2 * part.slots.size(), place_of);
    part.put(slot, place);
  }

  // Shifts later entries back so that no search stops at the gap. REQUIRES: the slot is in the
  // index.
  template <class PlaceOf>
  void remove(std::uint32_t slot, PlaceOf&& place_of) {
    const std::uint64_t place = place_of(slot);
    Part& part = parts_[part_of(place)].edit();
    const std::size_t mask = part.mask();
    std::size_t gap = place & mask;
    while (part.slots[gap] != slot) gap = part.next(gap);
    for (std::size_t at = part.next(gap); part.slots[at] != kNoSlot; at = part.next(at)) {
      const std::size_t home = place_of(part.slots[at]) & mask;
      if (((at - home) & mask) < ((at - gap) & mask)) continue;  // the gap is before its home
      part.slots[gap] = part.slots[at];
      gap = at;
    }
    part.slots[gap] = kNoSlot;
    if (--part.used < part.slots.size() / 8) part.resize(part.slots.size() / 2, place_of);
  }

  [[nodiscard]] std::size_t memory_bytes() const {
    std::size_t bytes = parts_.size() * (sizeof(Cow<Part>) + sizeof(Part));
    for (const Cow<Part>& part : parts_) bytes += part->slots.size() * sizeof(std::uint32_t);
    return bytes;
  }

 private:
  static constexpr std::size_t kParts = 256;
  using Slots = std::vector<std::uint32_t>;

  struct Part {
    Slots slots = Slots(4, kNoSlot);  // the size is a power of two; kNoSlot means empty
    std::size_t used = 0;

    [[nodiscard]] std::size_t mask() const { return slots.size() - 1; }
    [[nodiscard]] std::size_t next(std::size_t at) const { return (at + 1) & mask(); }
    void put(std::uint32_t slot, std::uint64_t place) {
      std::size_t at = place & mask();
      while (slots[at] != kNoSlot) at = next(at);
      slots[at] = slot;
    }
    void resize(std::size_t size, auto&& place_of) {
      for (const std::uint32_t known : std::exchange(slots, Slots(size, kNoSlot))) {
        if (known != kNoSlot) put(known, place_of(known));
      }
    }
  };

  static std::size_t part_of(std::uint64_t place) { return (place >> 32) % kParts; }

  std::vector<Cow<Part>> parts_;  // empty until the first add()
};

}  // namespace baton::center
