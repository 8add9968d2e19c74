// OpenStretch tracks the last, still growing stretch of the log and builds its StretchRecord.
#pragma once

#include <cstdint>
#include <vector>

#include "common/base/ids.h"
#include "manager/storage/stretch.h"

namespace baton::manager {

class OpenStretch {
 public:
  OpenStretch(Lsn first, Offset from)
      : first_(first), last_(first.value() - 1), from_(from), to_(from) {}

  [[nodiscard]] bool empty() const { return index_.empty(); }
  [[nodiscard]] Offset end() const { return to_; }
  [[nodiscard]] const std::vector<IndexEntry>& index() const { return index_; }
  // The last batch of the log, even if the stretch is empty.
  [[nodiscard]] Lsn last() const { return last_; }
  [[nodiscard]] Lsn first() const { return first_; }
  [[nodiscard]] std::uint64_t bytes() const { return bytes_; }

  // REQUIRES: `lsn` directly follows the last batch.
  void begin_batch(Lsn lsn);
  // These record additions to the last batch. Call them in append order.
  void add_tasks(std::uint32_t count, std::uint64_t bytes);
  void add_result(TaskId task, Token token, RecordKind kind, std::uint64_t bytes);

  // Returns the stretch's record and starts a new stretch after it. REQUIRES: not empty.
  StretchRecord close();

 private:
  Lsn first_;
  Lsn last_;
  Offset from_;
  Offset to_;
  std::uint64_t bytes_ = 0;
  std::vector<IndexEntry> index_;
  std::uint64_t next_entry_at_ = 0;  // in bytes_
  std::vector<ResultRecordId> results_;
};

}  // namespace baton::manager
