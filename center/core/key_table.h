// KeyTable: which task an idempotency key names (R6).
//
// Keys are 128-bit hashes, per queue. A queue remembers each for its window of lease time, but at
// most so many, and the cluster at most kKeysMax: the oldest goes first. What is over its window is
// as good as gone, and leaves when others come: each pushes out a few at most (R21), so that a queue
// which is to remember fewer than it does comes down to that over the next ones.
//
// 44 bytes a key in the order of coming, found by its hash and by its task: at most 67 with both
// indexes (R27).
#pragma once

#include <cstdint>
#include <vector>

#include "center/core/row_table.h"
#include "center/core/slot_index.h"
#include "center/core/task_value.h"
#include "common/base/ids.h"
#include "common/base/paged_vector.h"

namespace baton::center {

class KeyTable {
 public:
  struct Known {
    TaskId task;
    std::uint64_t content_hash = 0;
    bool cancelled = false;  // the task was, and nothing else of it is kept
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

  // No task: the key is not known, or over its window.
  [[nodiscard]] Known find(QueueId queue, const Uuid& hash, std::int64_t now_ms,
                           const Limits& limits) const;
  // Remembers the key, and pushes out a few of those that are over or too many. It names nothing but
  // this task from now on.
  void add(QueueId queue, const Uuid& hash, const Known& known, std::int64_t now_ms,
           const Limits& limits);

  // The task was cancelled and is forgotten: if it has a key, that tells.
  void forget_cancelled(TaskId task);
  // REQUIRES: the queue has one.
  void forget_oldest(QueueId queue);

  [[nodiscard]] List list(QueueId queue) const;
  // How far back the keys of the queue reach: the window, or less when there were too many.
  [[nodiscard]] std::int64_t effective_window_ms(QueueId queue, std::int64_t now_ms,
                                                 const Limits& limits) const;
  [[nodiscard]] std::size_t size() const { return size_; }

  // ---- snapshots: all keys of all queues, in the order of coming within a queue ----
  struct Item {
    QueueId queue;
    Uuid hash;
    TaskId task;  // none: the key was over its window, and came again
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
  // Halves of 64-bit numbers, so that 44 bytes are not padded to 48.
  struct Entry {
    std::uint32_t hash[4] = {};
    std::uint32_t content[2] = {};
    std::uint32_t task[2] = {};    // none: in no index
    std::uint32_t at_s = 0;        // lease time in seconds, rounded up
    std::uint32_t queue : 24 = 0;  // 0: free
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
  // Of the slot's key, and of its task.
  [[nodiscard]] auto place_of_hash() const;
  [[nodiscard]] auto place_of_task() const;
  [[nodiscard]] std::uint32_t find_slot(QueueId queue, const Uuid& hash) const;
  // The key names nothing any more; its place in the list stays.
  void unindex(std::uint32_t slot);
  void append(const Item& item);

  PagedVector<Entry> entries_;
  std::vector<std::uint32_t> free_;
  SlotIndex by_hash_;
  SlotIndex by_task_;
  std::vector<List> lists_;  // by queue id
  std::size_t size_ = 0;
};

}  // namespace baton::center
