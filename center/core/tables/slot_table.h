// SlotTable<Row>: rows addressed by small, reusable slot numbers.
//
// A free slot contains Row{}, whose in_use() must be false. Copies share pages until they are
// edited. Slots may be handed out in a different order after a restore, so no visible behaviour may
// depend on slot numbers. Pages that have only free slots are given back.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>

#include "center/core/tables/task_value.h"
#include "common/base/check.h"
#include "common/base/containers/paged_vector.h"

namespace baton::center {

// The ends of a linked list of slots, oldest first.
struct SlotList {
  std::uint32_t first = kNoSlot;
  std::uint32_t last = kNoSlot;
  std::uint32_t size = 0;
};

// Returns about how much the allocator takes for a string, besides the string object.
inline std::size_t heap_bytes(const std::string& text) {
  return text.size() < 16 ? 0 : (text.size() + 24) / 16 * 16;
}

template <class Row>
class SlotTable {
 public:
  // REQUIRES: row.in_use(), and the table has fewer than TaskValue::kRowMax rows.
  template <class Given = Row>
  std::uint32_t add(Given&& row) {
    BATON_CHECK(row.in_use());
    ++used_;
    if (free_.empty()) {
      BATON_CHECK(rows_.size() < TaskValue::kRowMax);
      rows_.push_back(std::forward<Given>(row));
      return static_cast<std::uint32_t>(rows_.size() - 1);
    }
    const std::uint32_t slot = free_[free_.size() - 1];
    free_.pop_back();
    rows_.edit(slot) = std::forward<Given>(row);
    return slot;
  }
  void remove(std::uint32_t slot) {
    --used_;
    (void)std::exchange(rows_.edit(slot), Row{});  // An assignment would keep a string's buffer.
    free_.push_back(slot);
    if (free_.size() > kSpareSlots) [[unlikely]]
      free_page_of(free_[free_.size() - 1 - kSpareSlots]);
  }

  const Row& operator[](std::uint32_t slot) const { return rows_[slot]; }
  Row& edit(std::uint32_t slot) { return rows_.edit(slot); }

  [[nodiscard]] std::size_t used() const { return used_; }
  // Slots are [0, slots()).
  [[nodiscard]] std::size_t slots() const { return rows_.size(); }
  [[nodiscard]] bool in_use(std::uint32_t slot) const {
    return slot < rows_.size() && rows_[slot].in_use();
  }
  [[nodiscard]] std::size_t memory_bytes() const {
    return rows_.memory_bytes() + free_.memory_bytes();
  }

  // Puts a row back where it was in a snapshot; finish_restore() then finds the free slots.
  void restore(std::uint32_t slot, Row row) {
    if (slot >= rows_.size()) rows_.resize(std::size_t{slot} + 1);
    rows_.edit(slot) = std::move(row);
  }
  void finish_restore() {
    free_.resize(0);
    for (std::size_t slot = rows_.size(); slot-- > 0;) {
      if (!rows_[slot].in_use()) free_.push_back(static_cast<std::uint32_t>(slot));
    }
    used_ = rows_.size() - free_.size();
  }

 private:
  // The slots that were freed last are reused first, so their pages are worth keeping.
  static constexpr std::size_t kSpareSlots = 8192;

  [[gnu::noinline]] void free_page_of(std::uint32_t slot) {
    rows_.free_page_if(slot, [](const Row& row) { return !row.in_use(); });
  }

  PagedVector<Row> rows_;
  PagedVector<std::uint32_t> free_;
  std::size_t used_ = 0;
};

}  // namespace baton::center
