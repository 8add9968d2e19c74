// LineTable: the lines in which sessions wait for tasks, and each queue's ring of lines.
//
// A line is in its queue's ring exactly while its session has credit. A line that joins or was just
// served goes to the end. A line that waits for one specific task is indexed by that task instead.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <tuple>
#include <vector>

#include "center/core/tables/queue_table.h"
#include "center/core/tables/slot_table.h"

namespace baton::center {

struct Line {
  LineId id;  // unset in a free slot
  std::uint32_t session = kNoSlot;
  QueueId queue;
  std::uint32_t lease_ms = 0;
  TaskId task;  // if set, the line waits only for this task
  bool waiting = false;
  // The position of a waiting line in the ring, lowest first. Used to rebuild the ring on restore.
  std::uint64_t turn = 0;
  std::uint32_t before = kNoSlot;
  std::uint32_t after = kNoSlot;

  [[nodiscard]] bool in_use() const { return static_cast<bool>(id); }
};

class LineTable {
 public:
  std::uint32_t add(Line line);
  // REQUIRES: the line is not waiting.
  void remove(std::uint32_t slot);

  const Line& operator[](std::uint32_t slot) const { return lines_[slot]; }
  Line& edit(std::uint32_t slot) { return lines_.edit(slot); }
  [[nodiscard]] std::size_t slots() const { return lines_.slots(); }

  // Returns the number of lines on the queue, waiting or not.
  [[nodiscard]] std::uint32_t count(QueueId queue) const {
    return queue.value() < counts_.size() ? counts_[queue.value()] : 0;
  }

  // Makes the line start or stop waiting. Both are idempotent.
  void wait(QueueTable& queues, std::uint32_t slot);
  void leave(QueueTable& queues, std::uint32_t slot);
  // Moves the line to the end of its ring. REQUIRES: it is waiting.
  void served(QueueTable& queues, std::uint32_t slot);

  // For each task, the lines that wait for just that task, in order of turn.
  using ByTask = std::map<TaskId, std::vector<std::uint32_t>>;
  [[nodiscard]] const ByTask& by_task() const { return by_task_; }
  // The same lines as (queue, task, slot).
  using OneTaskLines = std::set<std::tuple<QueueId, TaskId, std::uint32_t>>;
  [[nodiscard]] const OneTaskLines& one_task_lines() const { return one_task_lines_; }

  [[nodiscard]] std::uint64_t last_turn() const { return last_turn_; }
  void restore(std::uint32_t slot, Line line);
  // Rebuilds the rings in order of turn.
  void finish_restore(QueueTable& queues, std::uint64_t last_turn);

  [[nodiscard]] std::size_t memory_bytes() const { return lines_.memory_bytes(); }

 private:
  void link_last(Queue& queue, std::uint32_t slot);
  void unlink(Queue& queue, std::uint32_t slot);
  void join(QueueTable& queues, std::uint32_t slot);

  void count_in(QueueId queue);

  SlotTable<Line> lines_;
  std::vector<std::uint32_t> counts_;  // by queue id
  ByTask by_task_;
  OneTaskLines one_task_lines_;
  std::uint64_t last_turn_ = 0;
};

}  // namespace baton::center
