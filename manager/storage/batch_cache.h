// BatchCache keeps recently decoded batches, so that a backlog costs one read per batch instead of
// one per record.
#pragma once

#include <cstddef>
#include <deque>
#include <map>
#include <memory>

#include "common/base/ids.h"
#include "manager/storage/records/task_batch.h"

namespace baton::manager {

class BatchCache {
 public:
  explicit BatchCache(std::size_t bytes_max) : bytes_max_(bytes_max) {}

  // Returns the batch that contains `offset`, or null.
  [[nodiscard]] std::shared_ptr<const TaskBatch> find(Offset offset) const;
  // Ignores batches without tasks. Evicts the oldest first, but always keeps the newest batch even
  // if it exceeds the limit.
  void add(std::shared_ptr<const TaskBatch> batch);
  void clear() { *this = BatchCache(bytes_max_); }
  // Clears the cache unless a batch was added since the last call.
  void clear_if_idle();

 private:
  std::size_t bytes_max_;
  std::size_t bytes_ = 0;
  bool idle_ = true;
  std::map<Offset, std::shared_ptr<const TaskBatch>> by_first_;
  std::deque<decltype(by_first_)::iterator> in_order_of_arrival_;
};

}  // namespace baton::manager
