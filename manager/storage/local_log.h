// LocalLog: a log as it lies on this disk. It is all of a PayloadLog that its Repairer, Verifier and
// StretchTransfer can see.
#pragma once

#include "manager/storage/batch_cache.h"
#include "manager/storage/log_store.h"
#include "manager/storage/open_stretch.h"
#include "manager/storage/record_finder.h"
#include "manager/storage/stretch_table.h"

namespace baton::manager {

class LocalLog : public LogStore {
 public:
  [[nodiscard]] virtual bool is_copy() const = 0;
  // Returns true if every record is collected.
  [[nodiscard]] virtual bool is_empty() const = 0;
  [[nodiscard]] virtual const StretchTable& stretches() const = 0;
  [[nodiscard]] virtual const OpenStretch& open_stretch() const = 0;
  [[nodiscard]] virtual BatchCache& cache() = 0;
  // Returns the batches among which the index places a task. REQUIRES: the task is durable.
  [[nodiscard]] virtual ReadPlace place_of(Offset offset) const = 0;
  // Like read_tasks() and read_record(), but they never ask another copy.
  virtual void read_local_tasks(const std::vector<Offset>& offsets, std::size_t bytes_max,
                                std::function<void(Tasks)> done) = 0;
  virtual void read_local_record(const ResultRecordId& id,
                                 std::function<void(Result<ResultContent>)> done) = 0;
  // Has the ledger asked about a stretch soon, although it has not told of garbage there.
  virtual void collect_soon(Lsn first) = 0;
};

}  // namespace baton::manager
