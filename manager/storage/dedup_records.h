// DedupRecords writes and reads the dedup records (records/dedup_record.h) of one PayloadLog, and
// decides when each may be deleted. A record is named by the first batch of its stretch.
//
// The newest records are kept even if their stretches are collected, because a producer may resend
// a task that is already done. An older one goes with its stretch. Runs on the loop; reads block.
#pragma once

#include <deque>
#include <functional>
#include <set>
#include <vector>

#include "common/storage/segments/store.h"
#include "manager/storage/records/dedup_record.h"
#include "manager/storage/stretch_table.h"

namespace baton::manager {

class DedupRecords {
 public:
  DedupRecords(const Store& store, ShardId shard, const StretchTable& table)
      : store_(store), shard_(shard), table_(table) {}

  // The runs of the open stretch. close_stretch() turns them into its record.
  [[nodiscard]] DedupRuns& open_runs() { return open_; }
  void close_stretch(Lsn first, KvBatch& changes);
  // Learns of the records from `from` on that an earlier process or a transfer has stored.
  void list_stored(Lsn from);
  // See LogStore::recent_runs(). It also learns of the stored records.
  using Visit = std::function<void(const StoredRun&)>;
  Status visit_runs(const Visit& visit);

  // Returns the records that the collection of this stretch should delete.
  [[nodiscard]] std::vector<Lsn> deletable_with(Lsn first) const;
  void note_collected(Lsn first, const std::vector<Lsn>& deleted);

 private:
  void add(Lsn first);
  Status visit_runs_in_log(Lsn first, const Visit& visit) const;

  const Store& store_;
  const ShardId shard_;
  const StretchTable& table_;
  DedupRuns open_;
  std::deque<Lsn> recent_;  // kept even if the stretch is collected
  std::set<Lsn> old_;       // deleted with the stretch
  std::set<Lsn> obsolete_;  // deleted by the next collection
};

}  // namespace baton::manager
