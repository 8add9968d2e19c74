// StretchTable: the loop's in-memory list of a shard's closed stretches, in order.
#pragma once

#include <cstddef>
#include <deque>
#include <ranges>

#include "common/base/ids.h"
#include "common/base/status.h"
#include "common/storage/leveldb/kv_store.h"
#include "manager/storage/stretch.h"

namespace baton::manager {

class StretchTable {
 public:
  // Returns data_loss if a record is damaged or the records have a gap.
  static Result<StretchTable> load(const KvStore& store, ShardId shard);

  // The position after the last closed stretch, where the open one begins.
  [[nodiscard]] Lsn end_lsn() const;
  [[nodiscard]] Offset end_offset() const;
  [[nodiscard]] const std::deque<StretchRecord>& all() const { return stretches_; }
  // Returns the stretch that contains the batch, and all later ones.
  using Range = std::ranges::subrange<std::deque<StretchRecord>::const_iterator>;
  [[nodiscard]] Range from(Lsn lsn) const;

  // Return the stretch that contains the offset or batch, or null.
  [[nodiscard]] const StretchRecord* find(Offset offset) const;
  [[nodiscard]] const StretchRecord* find(Lsn lsn) const;
  // Return true if garbage collection has removed the task or result.
  [[nodiscard]] bool was_dropped(Offset offset) const;
  [[nodiscard]] bool was_dropped(const ResultRecordId& id) const;

  // Appends a newly closed stretch. REQUIRES: it directly follows the last one.
  void add(StretchRecord record);
  // Replaces all stretches within the batch range of `record`.
  void replace(StretchRecord record);

 private:
  std::deque<StretchRecord> stretches_;  // each begins where the previous one ends
};

}  // namespace baton::manager
