// Collector deletes one closed stretch except for its live records. It runs on the Worker.
//
// It first writes and syncs the survivors. A single synced write then updates the stretch record to
// list them and removes the batches. Only then is the stretch's file reused. A crash in between
// leaves extra survivors, which a later collection overwrites or removes.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "common/base/ids.h"
#include "common/base/status.h"
#include "common/storage/segments/store.h"
#include "manager/storage/stretch.h"

namespace baton::manager {

class Collector {
 public:
  Collector(Store& store, ShardId shard) : store_(store), shard_(shard) {}

  struct Job {
    StretchRecord stretch;
    // In ascending order. Offsets outside the stretch are ignored.
    std::vector<Offset> live;
    std::vector<ResultRecordId> live_results;
    // Merged with the stretch if it becomes empty too.
    std::vector<StretchRecord> empty_neighbours;
    // Obsolete dedup records to delete.
    std::vector<Lsn> old_dedup;
    // Other copies have the records, so one whose attributes may be damaged is left out.
    bool has_other_voters = false;
    // If copying the survivors out of the log would take more, nothing is changed.
    std::optional<std::uint64_t> copied_bytes_max;
  };
  // The size of the survivors as LevelDB stores them.
  struct Weight {
    std::uint64_t bytes = 0;
    std::uint64_t overhead_max = 0;  // the most that one takes beyond the length of its content
    bool declined = false;           // It is over copied_bytes_max.
  };
  struct Outcome {
    StretchRecord stretch;        // the updated record
    std::vector<Offset> damaged;  // live but lost; listed in the record, never served
    std::vector<Lsn> old_dedup;   // dedup records that were deleted
    Weight kept{};
    // The size of the survivors and dedup records that were deleted.
    std::uint64_t dedup_bytes_deleted = 0;
    std::uint64_t task_bytes_deleted = 0;
    std::uint64_t result_bytes_deleted = 0;
  };
  // Call it once per Collector. After a read error nothing has been dropped.
  Result<Outcome> collect(const Job& job);
  // Writes the survivors that `collected` lists, as far as they are intact, and deletes nothing.
  Status copy_out(const StretchRecord& collected);
  // Removes the survivors that the outcome's record does not list, and weighs the others.
  Status remove_unlisted(Outcome& outcome, KvBatch& changes) const;

 private:
  Status copy_from_log(const Job& job, Outcome& outcome);
  Status check_survivors(const Job& job, Outcome& outcome);
  Status put(const Job& job, const std::string& key, const std::string& value, Weight& kept,
             KvBatch& changes);
  Status finish(const Job& job, Outcome& outcome);

  Store& store_;
  const ShardId shard_;
  std::vector<Lsn> damaged_batches_;
};

}  // namespace baton::manager
