// NamedTable<Key>: ordering keys or fairness keys, found by slot or by queue and name.
//
// Key must have `queue`, `name` and in_use().
#pragma once

#include <compare>
#include <cstdint>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "center/core/tables/slot_table.h"
#include "common/base/containers/paged_map.h"
#include "common/base/ids.h"

namespace baton::center {

template <class Key>
class NamedTable : public SlotTable<Key> {
 public:
  // Returns the slot of the queue's first key that has this name or a later one, or kNoSlot.
  [[nodiscard]] std::uint32_t first_from(QueueId queue, const std::string& name) const {
    const auto at = by_name_.lower_bound(Name{*this, queue, name});
    return at.done() || (*this)[at->first].queue != queue ? kNoSlot : at->first;
  }
  // Returns the key's slot, or kNoSlot.
  [[nodiscard]] std::uint32_t find(QueueId queue, const std::string& name) const {
    const std::uint32_t slot = first_from(queue, name);
    return slot != kNoSlot && (*this)[slot].name == name ? slot : kNoSlot;
  }

  // Returns the number of keys in the queue.
  [[nodiscard]] std::uint32_t count(QueueId queue) const {
    return queue.value() < counts_.size() ? counts_[queue.value()] : 0;
  }

  // REQUIRES: the queue has no key with this name.
  std::uint32_t add(Key key) { return enter(SlotTable<Key>::add(std::move(key))); }
  // REQUIRES: no task refers to the key.
  void remove(std::uint32_t slot) {
    const Key& key = (*this)[slot];
    by_name_.erase(Name{*this, key.queue, key.name});
    --counts_[key.queue.value()];
    text_bytes_ -= heap_bytes(key.name);
    SlotTable<Key>::remove(slot);
  }
  void restore(std::uint32_t slot, Key key) {
    SlotTable<Key>::restore(slot, std::move(key));
    enter(slot);
  }

  [[nodiscard]] std::size_t memory_bytes() const {
    return SlotTable<Key>::memory_bytes() + by_name_.memory_bytes() + text_bytes_;
  }

 private:
  // Compares itself with the keys in slots, so that the index needs no copy of their names.
  struct Name {
    const NamedTable& table;
    QueueId queue;
    const std::string& name;
    std::uint32_t slot = kNoSlot;

    explicit operator std::uint32_t() const { return slot; }
    std::strong_ordering operator<=>(std::uint32_t other) const {
      return std::tie(queue, name) <=> std::tie(table[other].queue, table[other].name);
    }
    bool operator==(std::uint32_t other) const { return std::is_eq(*this <=> other); }
  };

  std::uint32_t enter(std::uint32_t slot) {
    const Key& key = (*this)[slot];
    by_name_.insert(Name{*this, key.queue, key.name, slot}, {});
    if (key.queue.value() >= counts_.size()) counts_.resize(key.queue.value() + 1);
    ++counts_[key.queue.value()];
    text_bytes_ += heap_bytes(key.name);
    return slot;
  }

  PagedSet<std::uint32_t> by_name_;    // slots, sorted by queue and then by name
  std::vector<std::uint32_t> counts_;  // by queue id
  std::size_t text_bytes_ = 0;
};

}  // namespace baton::center
