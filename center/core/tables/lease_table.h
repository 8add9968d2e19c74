// LeaseTable: the ends of all leases, by slot of the claim's row. It behaves like a DeadlineHeap.
//
// A new lease usually ends after all others, and is gone long before it ends. Such leases form a
// sorted list, where adding and removing take constant time. Those that are in the way of an
// earlier one move to a heap.
#pragma once

#include <cstddef>
#include <cstdint>

#include "center/core/tables/slot_table.h"
#include "common/base/containers/deadline_heap.h"
#include "common/base/containers/paged_vector.h"

namespace baton::center {

class LeaseTable {
 public:
  using Entry = DeadlineHeap::Entry;

  [[nodiscard]] bool empty() const { return first_ == kNoSlot && heap_.empty(); }

  // Returns the lease that ends first. REQUIRES: not empty.
  [[nodiscard]] Entry top() const {
    if (first_ == kNoSlot) return heap_.top();
    const Entry listed = entry_of(first_);
    return !heap_.empty() && DeadlineHeap::before(heap_.top(), listed) ? heap_.top() : listed;
  }

  // Adds the lease, or moves its end.
  void set(std::uint32_t slot, std::int64_t deadline, std::uint64_t tie) {
    while (slot >= links_.size()) links_.push_back({});
    erase(slot);
    while (last_ != kNoSlot && DeadlineHeap::before({deadline, tie, slot}, entry_of(last_))) {
      const Entry later = entry_of(last_);
      unlink(later.id);
      heap_.set(later.id, later.deadline, later.tie);
    }
    links_.edit(slot) = {deadline, tie, last_, kNoSlot};
    (last_ == kNoSlot ? first_ : links_.edit(last_).after) = slot;
    last_ = slot;
  }

  // Does nothing if the slot has no lease.
  void erase(std::uint32_t slot) {
    if (slot == first_ || (slot < links_.size() && links_[slot].before != kNoSlot)) {
      unlink(slot);
    } else if (!heap_.empty()) {
      heap_.erase(slot);
    }
  }

  [[nodiscard]] std::size_t memory_bytes() const {
    return links_.memory_bytes() + heap_.memory_bytes();
  }

 private:
  struct Link {
    std::int64_t deadline = 0;
    std::uint64_t tie = 0;
    std::uint32_t before = kNoSlot;  // also kNoSlot if the lease is not in the list
    std::uint32_t after = kNoSlot;
  };

  [[nodiscard]] Entry entry_of(std::uint32_t slot) const {
    return {links_[slot].deadline, links_[slot].tie, slot};
  }

  void unlink(std::uint32_t slot) {
    Link& link = links_.edit(slot);
    (link.before == kNoSlot ? first_ : links_.edit(link.before).after) = link.after;
    (link.after == kNoSlot ? last_ : links_.edit(link.after).before) = link.before;
    link.before = kNoSlot;
  }

  PagedVector<Link> links_;
  std::uint32_t first_ = kNoSlot;
  std::uint32_t last_ = kNoSlot;
  DeadlineHeap heap_;
};

}  // namespace baton::center
