// Repairer keeps track of the damaged records of one PayloadLog, and replaces them from other copies.
//
// An intact record that it has fetched is stored as a survivor, where a read looks if the batch is
// damaged. The batch itself goes when its stretch is collected. A record counts as lost only if
// every other copy has answered without it, or at once if the log is the only copy.
//
// It runs on the loop. See "Damage" in docs/internals/copies.md.
#pragma once

#include <cstddef>
#include <functional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "common/base/job_gate.h"
#include "common/base/loop.h"
#include "common/storage/segments/store.h"
#include "manager/storage/local_log.h"
#include "manager/storage/verifier.h"

namespace baton::manager {

class Repairer {
 public:
  Repairer(Loop& loop, Worker& worker, const Store& store, LocalLog& log)
      : loop_(loop), worker_(worker), store_(store), log_(log) {}

  // Asks the other copies for the survivors with these keys, and stores what they send. While it is
  // unset, those copies count as away.
  using Fetched = std::function<void(bool all_answered)>;
  using Fetch = std::function<void(const std::vector<std::string>& keys, Fetched)>;
  void set_fetch(Fetch fetch) { fetch_ = std::move(fetch); }

  // These read like those of LogStore, and repair what is damaged while the caller waits. A record
  // that stays damaged is unavailable, rather than lost, if a copy has not answered.
  void read_tasks(const std::vector<Offset>& offsets, std::size_t bytes_max,
                  std::function<void(LogStore::Tasks)> done);
  void read_record(const ResultRecordId& id, std::function<void(Result<ResultContent>)> done);
  void scan(const StoredRun& unreadable, std::function<void(Result<std::vector<StoredRun>>)> done);

  // Queues a task that is damaged or missing for repair, unless it is queued or lost already.
  void note_damaged(Offset offset);
  // Likewise for what was found in the stretch that begins with batch `first`.
  void note_damage(Lsn first, const Damage& damage);
  // Has poll() return a task that was collected here although the ledger needs it.
  void note_lost(Offset offset);
  // Queues the survivors that the record lists and the store lacks.
  void find_missing_survivors(const StretchRecord& collected);
  // Starts the next queued repair, and returns the tasks that have proved lost since the last call.
  std::vector<Offset> poll();

  // Another copy has collected this damaged event, because a later one replaces it. It is no loss.
  void note_replaced(Offset offset) { replaced_.insert(offset); }
  [[nodiscard]] bool is_replaced(Offset offset) const { return replaced_.contains(offset); }

  // Has the batch's stretch collected soon, however much of it is live.
  void note_damaged_batch(Lsn batch);
  // These two name a stretch by its first batch.
  [[nodiscard]] bool has_damaged_batch(Lsn first) const {
    return damaged_stretches_.contains(first);
  }
  void note_collected(Lsn first) { damaged_stretches_.erase(first); }

 private:
  void fetch(const std::vector<std::string>& keys, Fetched done);
  void repair_queued_tasks();
  void repair_queued_result();

  Loop& loop_;
  Worker& worker_;
  const Store& store_;
  LocalLog& log_;
  Fetch fetch_;

  std::set<Offset> damaged_;  // every task that is queued or lost
  std::set<Offset> replaced_;
  std::set<Offset> queued_tasks_;
  std::vector<ResultRecordId> queued_results_;
  std::vector<Offset> lost_;  // not yet returned by poll()
  std::set<Lsn> damaged_stretches_;
  bool repairing_ = false;  // Queued repairs run one at a time.
  MonoTime retry_at_{};     // They pause after a copy has not answered.

  JobGate gate_;  // must be last, so that it closes before other members are destroyed
};

}  // namespace baton::manager
