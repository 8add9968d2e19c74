#include "center/core/tasks/offers.h"

#include <tuple>

namespace baton::center {
namespace {

void offer_queue(Work& work, QueueId queue) {
  if (work.tables.queues[queue].ring_size == 0) return;
  if (work.ready_queues.empty() || work.ready_queues.back() != queue)
    work.ready_queues.push_back(queue);
}

}  // namespace

void offer(Work& work, QueueId queue, TaskId first, std::uint64_t count) {
  const auto& by_task = work.tables.lines.by_task();
  if (!by_task.empty()) {
    const TaskId end(first.value() + count);
    for (auto at = by_task.lower_bound(first); at != by_task.end() && at->first < end; ++at) {
      work.wanted_tasks.push_back(at->first);
    }
  }
  offer_queue(work, queue);
}

void reopen_queue(Work& work, QueueId queue) {
  const LineTable::OneTaskLines& lines = work.tables.lines.one_task_lines();
  for (auto at = lines.lower_bound({queue, TaskId(), 0});
       at != lines.end() && std::get<QueueId>(*at) == queue; ++at) {
    work.wanted_tasks.push_back(std::get<TaskId>(*at));
  }
  offer_queue(work, queue);
}

}  // namespace baton::center
