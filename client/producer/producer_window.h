// ProducerWindow: the sequence numbers of a producer's tasks that were sent and have no outcome yet.
//
// Numbers start at 1 and have no gaps. The window spans at most kProducerWindow numbers from the
// oldest unresolved one, because a shard remembers only that many when it looks for duplicates. An
// unresolved number is either in flight or marked for resending. Does no I/O.
#pragma once

#include <cstdint>
#include <deque>
#include <set>

#include "common/base/limits.h"

namespace baton::client {

template <class Item>
class ProducerWindow {
 public:
  [[nodiscard]] bool empty() const { return items_.empty(); }
  [[nodiscard]] bool full() const { return items_.size() >= kProducerWindow; }
  // Every number below this one has an outcome.
  [[nodiscard]] std::uint64_t resolved_below() const { return base_; }
  [[nodiscard]] std::uint64_t next_seq() const { return base_ + items_.size(); }

  // Adds the item under next_seq(), in flight. The item must stay alive until it is resolved.
  // REQUIRES: !full().
  void add(Item& item) { items_.push_back(&item); }

  // Returns null if the number is resolved or was never assigned.
  [[nodiscard]] Item* find(std::uint64_t seq) const {
    return seq >= base_ && seq < next_seq() ? items_[seq - base_] : nullptr;
  }
  [[nodiscard]] bool in_flight(std::uint64_t seq) const {
    return find(seq) != nullptr && !resends_.contains(seq);
  }

  // Records that the task has an outcome. REQUIRES: find(seq) is not null.
  void resolve(std::uint64_t seq) {
    resends_.erase(seq);
    items_[seq - base_] = nullptr;
    while (!items_.empty() && items_.front() == nullptr) {
      items_.pop_front();
      ++base_;
    }
  }

  // REQUIRES: find(seq) is not null.
  void mark_for_resend(std::uint64_t seq) { resends_.insert(seq); }
  [[nodiscard]] bool has_resends() const { return !resends_.empty(); }
  // Returns the marked item with the lowest number. REQUIRES: has_resends().
  [[nodiscard]] Item& next_resend() const { return *items_[*resends_.begin() - base_]; }
  // Records that next_resend() is in flight again.
  void pop_resend() { resends_.erase(resends_.begin()); }

 private:
  std::uint64_t base_ = 1;
  std::deque<Item*> items_;  // indexed by seq - base_; null once resolved
  std::set<std::uint64_t> resends_;
};

}  // namespace baton::client
