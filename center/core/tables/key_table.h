// KeyTable: maps idempotency keys to tasks.
//
// Keys are 128-bit hashes and belong to a queue. A queue remembers a key for its window, up to a
// maximum count. The oldest key is evicted first. Eviction is lazy, to bound the work per entry:
// lookups ignore expired keys, and each new key evicts at most a few. A lowered limit therefore
// takes effect gradually. A key whose task may still run can outlast the limits: instead of being
// evicted, it leaves its queue's list and stays until release().
//
// The cluster has room for kKeysMax keys. From Rules::k7 on, a full table gives up spare keys. If it
// has none, it still remembers new keys, and the managers stop accepting them within a second.
//
// A key takes 44 bytes, or at most 67 including the indexes by hash and by task.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <vector>

#include "center/core/tables/row_table.h"
#include "center/core/tables/slot_index.h"
#include "center/core/tables/task_value.h"
#include "common/base/containers/paged_map.h"
#include "common/base/ids.h"
#include "common/base/limits.h"

namespace baton::center {

class KeyTable {
 public:
  struct Known {
    TaskId task;
    std::uint64_t content_hash = 0;
    bool cancelled = false;  // the task was cancelled and has been forgotten
  };
  // The keys of one queue, oldest first.
  struct List : SlotList {
    std::uint32_t outlasting = 0;  // not a part of `size`
  };
  struct Limits {
    std::int64_t window_ms = 0;
    std::uint64_t count = 0;
    // A dead task's key is stored, but is found again only after a redrive.
    std::function<bool(TaskId, bool if_dead)> outlasts = [](TaskId, bool) { return false; };
  };
  // A full table gives up so many keys at a time, since finding them visits every queue.
  static constexpr std::size_t kEvictedAtOnce = 1024;

  KeyTable() = default;
  explicit KeyTable(std::size_t capacity) : capacity_(capacity) {}

  // The task of the result is unset if the key is unknown or has expired.
  [[nodiscard]] Known find(QueueId queue, const Uuid& hash, std::int64_t now_ms,
                           const Limits& limits) const;
  // Maps the key to a task, replacing any earlier mapping. Evicts a few expired or surplus keys.
  // Unless it `may_overflow`, a full table evicts keys of this queue, or else ignores the new key.
  void add(QueueId queue, const Uuid& hash, const Known& known, std::int64_t now_ms,
           const Limits& limits, bool may_overflow);

  // Returns how many keys must go so that a new one fits.
  [[nodiscard]] std::size_t excess() const { return size_ < capacity_ ? 0 : size_ - capacity_ + 1; }
  // Finds up to `count` spare keys, and returns the queue of each, for forget_oldest(). They are
  // expired keys, and then those that a queue has beyond its share, the largest queue first.
  [[nodiscard]] std::vector<QueueId> find_spare(
      std::size_t count, std::int64_t now_ms,
      const std::function<Limits(QueueId)>& limits_of) const;

  // Marks the task's key, if it has one, as belonging to a cancelled task.
  void forget_cancelled(TaskId task);
  // REQUIRES: the queue has a key.
  void forget_oldest(QueueId queue, const Limits& limits);
  // Deletes the task's key if that has outlasted its limits.
  void release(TaskId task);
  // Frees the task's key, if it has one, for a new task.
  void give_up(TaskId task);
  // Returns the queue that remembers a key of the task, or an unset id.
  [[nodiscard]] QueueId queue_of(TaskId task) const;

  [[nodiscard]] List list(QueueId queue) const;
  // Returns how far back the queue's keys reach. This is less than the window if there are too
  // many.
  [[nodiscard]] std::int64_t effective_window_ms(QueueId queue, std::int64_t now_ms,
                                                 const Limits& limits) const;
  [[nodiscard]] std::size_t size() const { return size_; }

  // ---- snapshots: the keys of each queue, oldest first ----
  struct Item {
    QueueId queue;
    Uuid hash;
    TaskId task;  // unset if the key was reused for a newer task
    std::uint64_t content_hash = 0;
    std::uint32_t at_s = 0;
    bool cancelled = false;
    bool outlasts = false;
  };
  [[nodiscard]] const PagedMap<TaskId, std::uint32_t>& outlasting() const { return outlasting_; }
  [[nodiscard]] std::size_t queues() const { return lists_.size(); }
  [[nodiscard]] std::uint32_t next_slot(std::uint32_t slot) const { return entries_[slot].newer; }
  [[nodiscard]] Item item(std::uint32_t slot) const;
  void append(const Item& item);

  [[nodiscard]] std::size_t memory_bytes() const {
    return entries_.memory_bytes() + by_hash_.memory_bytes() + by_task_.memory_bytes() +
           outlasting_.memory_bytes();
  }

 private:
  // It is packed, or it would be padded to 48 bytes.
  struct [[gnu::packed, gnu::aligned(4)]] Entry {
    std::uint64_t hash_hi = 0;
    std::uint64_t hash_lo = 0;
    std::uint64_t content = 0;
    std::uint64_t task = 0;        // 0 if the entry is in no index
    std::uint32_t at_s = 0;        // Counters::led_ms() in seconds, rounded up
    std::uint32_t queue : 24 = 0;  // 0 in a free slot
    std::uint32_t cancelled : 8 = 0;
    std::uint32_t newer = kNoSlot;

    [[nodiscard]] bool in_use() const { return queue != 0; }
  };
  static_assert(sizeof(Entry) == 44);

  [[nodiscard]] static std::uint64_t place_of(QueueId queue, const Uuid& hash);
  // These return the hash functions of the two indexes.
  [[nodiscard]] auto place_of_hash() const;
  [[nodiscard]] auto place_of_task() const;
  [[nodiscard]] std::uint32_t find_slot(QueueId queue, const Uuid& hash) const;
  [[nodiscard]] std::uint32_t find_slot(TaskId task) const;
  // Removes the entry from both indexes. It stays in its queue's list.
  void unindex(std::uint32_t slot);
  void erase(std::uint32_t slot);  // REQUIRES: the entry is in no list.
  // So many keys a queue may keep, however full the table is. None loses keys to a larger backlog.
  [[nodiscard]] std::size_t share() const { return std::max(capacity_ / 100, outlasting_.size()); }

  std::size_t capacity_ = kKeysMax;
  SlotTable<Entry> entries_;
  SlotIndex by_hash_;
  SlotIndex by_task_;
  PagedMap<TaskId, std::uint32_t> outlasting_;  // slots
  std::vector<List> lists_;                     // by queue id
  std::size_t size_ = 0;
};

}  // namespace baton::center
