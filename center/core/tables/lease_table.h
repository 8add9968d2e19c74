// LeaseTable: the ends of all leases, by slot of the claim's row. It is read like a DueTable.
//
// A new lease usually ends after all others of its queue, and is gone long before it ends. Such leases
// form a sorted list, where adding and removing take constant time. Those that are in the way of an
// earlier one move to a map.
#pragma once

#include <algorithm>
#include <cstdint>
#include <limits>
#include <optional>
#include <utility>
#include <vector>

#include "center/core/tables/slot_table.h"
#include "common/base/containers/deadline_heap.h"
#include "common/base/containers/paged_map.h"
#include "common/base/ids.h"

namespace baton::center {

class LeaseTable {
 public:
  using End = std::pair<std::int64_t, Token>;

  [[nodiscard]] bool empty() const { return firsts_.empty(); }
  // Returns the slot of the lease that ends first, in the queue if one is given, or kNoSlot.
  [[nodiscard]] std::uint32_t first(QueueId queue = {}) const {
    if (!queue) return empty() ? kNoSlot : first(QueueId(firsts_.top().id));
    const std::uint32_t listed = lists_[queue.value()].first;
    if (displaced_.empty()) return listed;
    const auto other = displaced_.lower_bound({queue, {}});
    if (other.done() || other->first.first != queue) return listed;
    return listed == kNoSlot || other->first.second < links_[listed].end ? other->second : listed;
  }
  [[nodiscard]] std::int64_t next_ms() const {
    return empty() ? std::numeric_limits<std::int64_t>::max() : firsts_.top().deadline;
  }
  [[nodiscard]] std::optional<std::uint32_t> first_due(std::int64_t now_ms,
                                                       QueueId queue = {}) const {
    const std::uint32_t slot = first(queue);
    return slot != kNoSlot && links_[slot].end.first <= now_ms ? std::optional(slot) : std::nullopt;
  }
  [[nodiscard]] std::vector<QueueId> due_queues(std::int64_t now_ms) const {
    std::vector<QueueId> queues;
    for (std::uint32_t id = 1; next_ms() <= now_ms && id < lists_.size(); ++id) {
      if (first_due(now_ms, QueueId(id))) queues.emplace_back(id);
    }
    std::ranges::sort(queues, {}, [this](QueueId queue) { return links_[first(queue)].end; });
    return queues;
  }

  // Adds the lease, or moves its end.
  void set(QueueId queue, std::uint32_t slot, End end) {
    while (slot >= links_.size()) links_.push_back({});
    while (queue.value() >= lists_.size()) lists_.push_back({});
    erase(queue, slot);
    List& list = lists_.edit(queue.value());
    while (list.last != kNoSlot && end < links_[list.last].end) {
      displaced_.insert({queue, links_[list.last].end}, list.last);
      unlink(list, links_.edit(list.last));
    }
    links_.edit(slot) = {end, list.last, kNoSlot};
    (list.last == kNoSlot ? list.first : links_.edit(list.last).after) = slot;
    list.last = slot;
    if (list.first == slot) update_first(queue);
  }

  // Does nothing if the slot has no lease.
  void erase(QueueId queue, std::uint32_t slot) {
    if (slot >= links_.size() || !links_[slot].end.second) return;
    Link& link = links_.edit(slot);
    List& list = lists_.edit(queue.value());
    const End end = std::exchange(link.end, {});
    if (link.before != kNoSlot) return unlink(list, link);
    list.first == slot ? unlink(list, link) : void(displaced_.erase({queue, end}));
    update_first(queue);
  }

  [[nodiscard]] std::size_t memory_bytes() const {
    return links_.memory_bytes() + lists_.memory_bytes() + displaced_.memory_bytes() +
           firsts_.memory_bytes();
  }

 private:
  struct Link {
    End end;                         // Its token is unset if the slot has no lease.
    std::uint32_t before = kNoSlot;  // also kNoSlot if the lease is not in a list
    std::uint32_t after = kNoSlot;
  };
  struct List {
    std::uint32_t first = kNoSlot;
    std::uint32_t last = kNoSlot;
  };

  void update_first(QueueId queue) {
    const std::uint32_t slot = first(queue);
    if (slot == kNoSlot) return firsts_.erase(queue.value());
    firsts_.set(queue.value(), links_[slot].end.first, links_[slot].end.second.value());
  }

  void unlink(List& list, Link& link) {
    (link.before == kNoSlot ? list.first : links_.edit(link.before).after) = link.after;
    (link.after == kNoSlot ? list.last : links_.edit(link.after).before) = link.before;
    link.before = kNoSlot;
  }

  PagedVector<Link> links_;
  PagedVector<List> lists_;  // by queue
  PagedMap<std::pair<QueueId, End>, std::uint32_t> displaced_;
  DeadlineHeap firsts_;  // the end of each queue's first lease
};

}  // namespace baton::center
