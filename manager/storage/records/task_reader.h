// TaskReader takes tasks out of batches without copying them. Consecutive tasks of a run share one
// decoding of its options.
#pragma once

#include <memory>

#include "manager/storage/records/task_batch.h"
#include "manager/storage/stored_task.h"

namespace baton::manager {

class TaskReader {
 public:
  void open(std::shared_ptr<const TaskBatch> batch) { batch_ = std::move(batch); }
  [[nodiscard]] bool has(Offset offset) const { return batch_ != nullptr && batch_->has(offset); }
  // Fails like TaskBatch::task, or like decode_attributes. REQUIRES: has(offset).
  Result<StoredTask> read(Offset offset);

 private:
  Status decode(std::string_view attributes);

  std::shared_ptr<const TaskBatch> batch_;
  const char* decoded_ = nullptr;               // the attribute block of options_
  std::shared_ptr<const TaskOptions> options_;  // also owns the batch of that block
};

}  // namespace baton::manager
