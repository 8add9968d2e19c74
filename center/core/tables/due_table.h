// DueTable: the times at which waiting tasks are due. Each queue has its own list, so that its tasks
// can be found however many tasks of other queues are due before them.
#pragma once

#include <cstdint>
#include <limits>
#include <map>
#include <vector>

#include "common/base/check.h"
#include "common/base/containers/paged_map.h"
#include "common/base/ids.h"

namespace baton::center {

struct DueTask {
  std::int64_t at_ms = 0;
  TaskId task;
  auto operator<=>(const DueTask&) const = default;
};
struct DueRetry {  // Retries that are due together keep the order of their last claims.
  std::int64_t at_ms = 0;
  Token token;
  TaskId task;
  auto operator<=>(const DueRetry&) const = default;
};

template <class Due>
class DueTable {
 public:
  // Returns the earliest time, or the highest number if the table is empty.
  [[nodiscard]] std::int64_t next_ms() const {
    return firsts_.empty() ? std::numeric_limits<std::int64_t>::max()
                           : firsts_.begin()->first.at_ms;
  }
  // Returns the earliest task of the queue, or of all if it is unset. Returns no task if none is due.
  [[nodiscard]] TaskId first_due(std::int64_t now_ms, QueueId queue = {}) const {
    const auto list = lists_.find(queue || firsts_.empty() ? queue : firsts_.begin()->second);
    if (list == lists_.end() || list->second.begin()->first.at_ms > now_ms) return {};
    return list->second.begin()->first.task;
  }
  // Returns the queues that have a due task, the earliest first.
  [[nodiscard]] std::vector<QueueId> due_queues(std::int64_t now_ms) const {
    std::vector<QueueId> queues;
    for (auto at = firsts_.begin(); at != firsts_.end() && at->first.at_ms <= now_ms; ++at)
      queues.push_back(at->second);
    return queues;
  }

  // Adds a task that is not listed. If `is_listed` is false, removes one that is.
  void set(QueueId queue, const Due& due, bool is_listed) {
    auto& list = lists_[queue];
    const bool is_first = list.empty() || due <= list.begin()->first;
    if (is_first && !list.empty()) firsts_.erase(list.begin()->first);
    const bool was_listed = !is_listed && list.erase(due);
    BATON_CHECK(was_listed != is_listed);
    if (is_listed) list.insert(due, {});
    if (is_first && !list.empty()) firsts_.emplace(list.begin()->first, queue);
    if (list.empty()) lists_.erase(queue);
  }

  [[nodiscard]] std::size_t memory_bytes() const {
    std::size_t bytes = 0;
    for (const auto& [queue, list] : lists_) bytes += list.memory_bytes();
    return bytes;
  }

 private:
  std::map<QueueId, PagedSet<Due>> lists_;  // none is empty
  std::map<Due, QueueId> firsts_;           // the first of each list
};

}  // namespace baton::center
