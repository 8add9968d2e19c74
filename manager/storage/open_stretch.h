// OpenStretch tracks the last, still growing stretch of the log and builds its StretchRecord.
#pragma once

#include <cstdint>
#include <vector>

#include "common/base/ids.h"
#include "manager/storage/stretch.h"

namespace baton::manager {

class OpenStretch {
 public:
  OpenStretch(Lsn first, Offset from) : first_(first), from_(from), to_(from) {}

  [[nodiscard]] bool empty() const { return index_.empty(); }
  [[nodiscard]] Offset end() const { return to_; }
  // Every batch of the stretch, in order.
  [[nodiscard]] const std::vector<IndexEntry>& batches() const { return index_; }
  // The runs for the dedup record, in order, reduced to the attributes that it stores.
  [[nodiscard]] const std::vector<StoredRun>& dedup_runs() const { return dedup_runs_; }

  // REQUIRES: `lsn` directly follows the last batch.
  void begin_batch(Lsn lsn);
  // These record additions to the last batch. Call them in append order.
  void add_tasks(std::uint32_t count, std::uint64_t bytes);
  void add_dedup_run(StoredRun run);
  void add_result(TaskId task, Token token, RecordKind kind, std::uint64_t bytes);

  // Returns the stretch's record and starts a new stretch after it. REQUIRES: not empty.
  StretchRecord close();

 private:
  Lsn first_;
  Offset from_;
  Offset to_;
  std::uint64_t bytes_ = 0;
  std::vector<IndexEntry> index_;
  std::vector<std::uint64_t> index_bytes_;  // bytes_ when each batch began
  std::vector<ResultRecordId> results_;
  std::vector<StoredRun> dedup_runs_;
};

}  // namespace baton::manager
