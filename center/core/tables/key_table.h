// KeyTable: maps idempotency keys to tasks.
//
// Keys are 128-bit hashes and belong to a queue. A queue remembers a key for its window, up to a
// maximum count. The oldest key is evicted first. Eviction is lazy, to bound the work per entry:
// lookups ignore expired keys, and each new key evicts at most a few. A lowered limit therefore
// takes effect gradually.
//
// The cluster has room for kKeysMax keys. From Rules::k7 on, a full table gives up spare keys. If it
// has none, it still remembers new keys, and the managers stop accepting them within a second.
//
// A key takes 44 bytes, or at most 67 including the indexes by hash and by task.
#pragma once

#include <cstdint>
#include <functional>
#include <vector>

#include "center/core/tables/row_table.h"
#include "center/core/tables/slot_index.h"
#include "center/core/tables/task_value.h"
#include "common/base/containers/paged_vector.h"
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
  struct List {
    std::uint32_t first = kNoSlot;
    std::uint32_t last = kNoSlot;
    std::uint32_t size = 0;
  };
  struct Limits {
    std::int64_t window_ms = 0;
    std::uint64_t count = 0;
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
  void forget_oldest(QueueId queue);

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
  };
  [[nodiscard]] std::size_t queues() const { return lists_.size(); }
  [[nodiscard]] std::uint32_t next_slot(std::uint32_t slot) const { return entries_[slot].newer; }
  [[nodiscard]] Item item(std::uint32_t slot) const;
  void restore(const Item& item);

  [[nodiscard]] std::size_t memory_bytes() const {
    return entries_.memory_bytes() + by_hash_.memory_bytes() + by_task_.memory_bytes() +
           free_.capacity() * sizeof(std::uint32_t);
  }

 private:
  // 64-bit numbers are split in halves so that the struct is not padded to 48 bytes.
  struct Entry {
    std::uint32_t hash[4] = {};
    std::uint32_t content[2] = {};
    std::uint32_t task[2] = {};    // 0 if the entry is in no index
    std::uint32_t at_s = 0;        // Counters::led_ms() in seconds, rounded up
    std::uint32_t queue : 24 = 0;  // 0 in a free slot
    std::uint32_t cancelled : 8 = 0;
    std::uint32_t newer = kNoSlot;
  };
  static_assert(sizeof(Entry) == 44);

  [[nodiscard]] static std::uint64_t join(const std::uint32_t* halves) {
    return std::uint64_t{halves[0]} << 32 | halves[1];
  }
  static void cut(std::uint64_t number, std::uint32_t* halves) {
    halves[0] = static_cast<std::uint32_t>(number >> 32);
    halves[1] = static_cast<std::uint32_t>(number);
  }
  [[nodiscard]] static std::uint64_t place_of(QueueId queue, const Uuid& hash);
  // These return the hash functions of the two indexes.
  [[nodiscard]] auto place_of_hash() const;
  [[nodiscard]] auto place_of_task() const;
  [[nodiscard]] std::uint32_t find_slot(QueueId queue, const Uuid& hash) const;
  // Removes the entry from both indexes. It stays in its queue's list.
  void unindex(std::uint32_t slot);
  void append(const Item& item);
  // So many keys a queue may keep, however full the table is.
  [[nodiscard]] std::size_t share() const { return capacity_ / 100; }

  std::size_t capacity_ = kKeysMax;
  PagedVector<Entry> entries_;
  std::vector<std::uint32_t> free_;
  SlotIndex by_hash_;
  SlotIndex by_task_;
  std::vector<List> lists_;  // by queue id
  std::size_t size_ = 0;
};

}  // namespace baton::center
