// ShardWriter: writes the log of one shard or topic into a manager's store, as a group of one.
//
// Every batch keeps its number and its records, by which the ledger finds results. It is sealed anew,
// because configurations name the old managers and their addresses, and so become barriers.
// All methods block. The store can use the log once it is opened again.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "backup/reader.h"
#include "backup/restore/plan.h"
#include "common/base/random.h"
#include "common/raft/configuration.h"
#include "common/storage/batch_envelope.h"
#include "common/storage/segments/store.h"
#include "manager/storage/open_stretch.h"
#include "manager/storage/records/dedup_record.h"

namespace baton::backup {

class ShardWriter {
 public:
  // The arguments must outlive the writer.
  ShardWriter(Store& store, Random& random, const RestorePlan::Shard& shard)
      : store_(store), random_(random), shard_(shard), log_(shard.id.value()) {}

  // Both fail with data_loss if the stretches leave a gap.
  Status add(SavedStretch stretch);
  Status finish(const Member& holder);

 private:
  Status add_collected(manager::StretchRecord record, const manager::StretchPart& content,
                       KvBatch& changes);
  Status add_batches(std::vector<std::string> saved, KvBatch& changes);
  Result<BatchPtr> seal_anew(std::string bytes, bool ends_stretch);
  Status index(const BatchPtr& stored, manager::DedupRuns& dedup);
  Status write_segment(const std::vector<BatchPtr>& batches, KvBatch& changes);
  void put_stretch(manager::StretchRecord record, KvBatch& changes) const;
  [[nodiscard]] Status gap() const;

  Store& store_;
  Random& random_;
  const RestorePlan::Shard& shard_;
  const std::uint32_t log_;
  manager::OpenStretch open_{Lsn(1), Offset(1)};
  std::uint32_t chain_ = 0;  // the CRC of the last batch
  std::uint64_t next_segment_ = 1;
};

}  // namespace baton::backup
