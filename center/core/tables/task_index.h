// TaskIndex: the tasks of each state and queue, by block of offsets, so that a list visits only its
// matches. No decision reads it, and snapshots omit it.
#pragma once

#include <utility>

#include "common/base/containers/edge_set.h"
#include "common/base/containers/paged_map.h"
#include "common/base/ids.h"
#include "common/base/task_state.h"

namespace baton::center {

class TaskIndex {
 public:
  static constexpr std::uint64_t kBlockTasks = EdgeSet::kNumbers;
  // Each state has the list of its number, but delayed tasks that wait for a retry have their own.
  static constexpr unsigned kRetrying = static_cast<unsigned>(client::TaskState::kVoid) + 1;

  struct Run {
    QueueId queue;
    std::uint64_t first = 0;
    std::uint64_t end = 0;
  };
  // A block is named by its first id. No set is empty.
  struct List {
    PagedMap<std::pair<TaskId, QueueId>, Cow<EdgeSet>> by_block;
    PagedSet<std::pair<QueueId, TaskId>> by_queue;
    std::array<Run, 2> pending;  // tasks that have left and entered, which the sets do not show yet
    std::size_t set_bytes = 0;

    // Returns the nearest other block with tasks of the queue, or of any if it is unset, or none.
    [[nodiscard]] TaskId next_block(TaskId block, QueueId queue, bool backwards) const {
      const TaskId from(block.value() + (backwards ? 0 : 1));
      if (const auto* any = queue ? nullptr : by_block.neighbour({from, queue}, backwards))
        return any->first.first;
      const auto* own = by_queue.neighbour({queue, from}, backwards);
      return own != nullptr && own->first.first == queue ? own->first.second : TaskId();
    }
  };

  using Lists = std::array<List, kRetrying + 1>;

  static TaskId block_of(TaskId task) {
    return TaskId(task.value() - task.offset().value() % kBlockTasks);
  }

  // Records that tasks enter or leave a list. Consecutive tasks are collected, and stored as one run.
  void update(unsigned list, QueueId queue, TaskId first, std::uint64_t count, bool enters) {
    Run& run = lists_[list].pending[enters ? 1 : 0];
    if (run.end != first.value() || run.queue != queue || run.end - run.first >= kBlockTasks)
      store(lists_[list], std::exchange(run, {queue, first.value(), first.value()}));
    run.end += count;
  }

  // Returns a copy of the lists without pending changes, which shares all other pages.
  [[nodiscard]] Lists read() const {
    Lists copy = lists_;
    for (List& list : copy)
      for (Run& run : list.pending) store(list, std::exchange(run, {}));
    return copy;
  }

  [[nodiscard]] std::size_t memory_bytes() const {
    std::size_t bytes = 0;  // Sharing and allocating a set takes about 64 bytes more.
    for (const auto& [blocks, queues, pending, set_bytes] : lists_)
      bytes += blocks.memory_bytes() + queues.memory_bytes() + set_bytes + blocks.size() * 64;
    return bytes;
  }

 private:
  [[gnu::noinline]] static void store(List& list, Run run) {
    for (TaskId block; run.first < run.end; run.first = block.value() + kBlockTasks) {
      block = block_of(TaskId(run.first));
      Cow<EdgeSet>& set = list.by_block[{block, run.queue}];
      if (!set) set = Cow(EdgeSet()), list.by_queue.insert({run.queue, block}, {});
      list.set_bytes -= set->memory_bytes();
      set.edit().flip(run.first - block.value(), std::min(run.end - block.value(), kBlockTasks));
      list.set_bytes += set->empty() ? 0 : set->memory_bytes();
      if (!set->empty()) continue;
      list.by_block.erase({block, run.queue});
      list.by_queue.erase({run.queue, block});
    }
  }

  Lists lists_;
};

}  // namespace baton::center
