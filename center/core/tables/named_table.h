// NamedTable<Key>: ordering keys or fairness keys, found by slot or by queue and name.
//
// Key must have `queue`, `name` and in_use().
#pragma once

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "center/core/tables/slot_table.h"
#include "common/base/containers/paged_map.h"
#include "common/base/ids.h"

namespace baton::center {

template <class Key>
class NamedTable : public SlotTable<Key> {
 public:
  using Names = PagedMap<std::pair<QueueId, std::string>, std::uint32_t>;

  // Returns the key's slot, or kNoSlot.
  [[nodiscard]] std::uint32_t find(QueueId queue, const std::string& name) const {
    const std::uint32_t* known = by_name_.find({queue, name});
    return known == nullptr ? kNoSlot : *known;
  }
  // Sorted by queue, then by name.
  [[nodiscard]] const Names& names() const { return by_name_; }

  // Returns the number of keys in the queue.
  [[nodiscard]] std::uint32_t count(QueueId queue) const {
    return queue.value() < counts_.size() ? counts_[queue.value()] : 0;
  }

  // REQUIRES: the queue has no key with this name.
  std::uint32_t add(Key key) {
    const std::pair<QueueId, std::string> name(key.queue, key.name);
    const std::uint32_t slot = SlotTable<Key>::add(std::move(key));
    name_slot(name, slot);
    return slot;
  }
  // REQUIRES: no task refers to the key.
  void remove(std::uint32_t slot) {
    const QueueId queue = (*this)[slot].queue;
    by_name_.erase({queue, (*this)[slot].name});
    --counts_[queue.value()];
    SlotTable<Key>::remove(slot);
  }
  void restore(std::uint32_t slot, Key key) {
    name_slot({key.queue, key.name}, slot);
    SlotTable<Key>::restore(slot, std::move(key));
  }

  [[nodiscard]] std::size_t memory_bytes() const {
    return SlotTable<Key>::memory_bytes() + by_name_.memory_bytes();
  }

 private:
  void name_slot(const std::pair<QueueId, std::string>& name, std::uint32_t slot) {
    by_name_.insert(name, slot);
    const std::uint32_t queue = name.first.value();
    if (queue >= counts_.size()) counts_.resize(queue + 1);
    ++counts_[queue];
  }

  Names by_name_;
  std::vector<std::uint32_t> counts_;  // by queue id
};

}  // namespace baton::center
