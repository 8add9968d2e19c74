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

  [[nodiscard]] bool empty() const { return first() == kNoSlot; }
  // Returns the slot of the lease that ends first, or kNoSlot.
  [[nodiscard]] std::uint32_t first() const {
    const std::uint32_t other = firsts_.empty() ? kNoSlot : first(QueueId(firsts_.top().id));
    return busy_ ? earlier(first(busy_), other) : other;
  }
  [[nodiscard]] std::uint32_t first(QueueId queue) const {
    const std::uint32_t listed = lists_[queue.value()].first;
    const auto other = displaced_.lower_bound({queue, {}});
    return other.done() || other->first.first != queue ? listed : earlier(listed, other->second);
  }
  [[nodiscard]] std::int64_t next_ms() const {
    const std::uint32_t slot = first();
    return slot == kNoSlot ? std::numeric_limits<std::int64_t>::max() : links_[slot].end.first;
  }
  [[nodiscard]] std::optional<std::uint32_t> first_due(std::int64_t now_ms,
                                                       QueueId queue = {}) const {
    const std::uint32_t slot = queue ? first(queue) : first();
    return slot != kNoSlot && links_[slot].end.first <= now_ms ? std::optional(slot) : std::nullopt;
  }
  [[nodiscard]] std::vector<QueueId> due_queues(std::int64_t now_ms) const {
    std::vector<QueueId> queues;
    if (next_ms() > now_ms) return queues;
    for (std::uint32_t id = 1; id < lists_.size(); ++id) {
      if (first_due(now_ms, QueueId(id))) queues.emplace_back(id);
    }
    std::ranges::sort(queues, {}, [this](QueueId queue) { return links_[first(queue)].end; });
    return queues;
  }

  // Adds the lease, or moves its end.
  void set(QueueId queue, std::uint32_t slot, End end) {
    while (slot >= links_.size()) links_.push_back({});
    while (queue.value() >= lists_.size()) lists_.push_back({});
    if (links_[slot].end.second) erase(queue, slot);
    List& list = lists_.edit(queue.value());
    while (list.last != kNoSlot && end < links_[list.last].end) {
      displaced_.insert({queue, links_[list.last].end}, list.last);
      unlink(list, links_.edit(list.last));
    }
    links_.edit(slot) = {end, list.last, kNoSlot};
    (list.last == kNoSlot ? list.first : links_.edit(list.last).after) = slot;
    list.last = slot;
    if (list.first == slot && queue != busy_) make_busy(queue);
  }

  // Does nothing if the slot has no lease.
  void erase(QueueId queue, std::uint32_t slot) {
    if (slot >= links_.size() || !links_[slot].end.second) return;
    Link& link = links_.edit(slot);
    List& list = lists_.edit(queue.value());
    const End end = std::exchange(link.end, {});
    if (link.before != kNoSlot) return unlink(list, link);
    list.first == slot ? unlink(list, link) : void(displaced_.erase({queue, end}));
    if (queue != busy_) make_busy(queue);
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

  [[nodiscard]] std::uint32_t earlier(std::uint32_t a, std::uint32_t b) const {
    return a == kNoSlot || (b != kNoSlot && links_[b].end < links_[a].end) ? b : a;
  }

  void make_busy(QueueId queue) {
    if (const std::uint32_t slot = busy_ ? first(busy_) : kNoSlot; slot != kNoSlot)
      firsts_.set(busy_.value(), links_[slot].end.first, links_[slot].end.second.value());
    busy_ = queue;
    firsts_.erase(queue.value());
  }

  void unlink(List& list, Link& link) {
    (link.before == kNoSlot ? list.first : links_.edit(link.before).after) = link.after;
    (link.after == kNoSlot ? list.last : links_.edit(link.after).before) = link.before;
    link.before = kNoSlot;
  }

  PagedVector<Link> links_;
  PagedVector<List> lists_;  // by queue
  PagedMap<std::pair<QueueId, End>, std::uint32_t> displaced_;
  // The queue whose first lease changed last usually changes next too, so it stays out of the heap.
  QueueId busy_;
  DeadlineHeap firsts_;  // the end of each other queue's first lease
};

}  // namespace baton::center
