// Examines a stopped center's directory: checks the snapshot, the log and the archive, and that
// they agree with each other.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "center/core/views.h"
#include "common/base/ids.h"
#include "common/storage/fsck/examine_finding.h"
#include "common/storage/fsck/examined_dir.h"

namespace baton::center {

struct LedgerReport {
  Term term;           // The term of the last start; 0 if unreadable.
  Lsn snapshot_index;  // 0 if there is no snapshot.
  Lsn last_index;      // The last readable entry. Everything up to it was synced.
  Lsn archive_first;   // The range of archived entries; 0 if there are none.
  Lsn archive_last;
  bool replayed = false;  // The replay reached last_index, and the fields below are valid.
  std::uint64_t state_hash = 0;
  LedgerTotals totals;
  std::vector<ManagerView> managers;  // Includes how far each shard was reported (created_hi).
};

// Reports findings to `tell`. Call it after dir.examine_store(). Builds the whole ledger in memory
// and reads the archive one segment at a time.
LedgerReport examine_ledger(const ExaminedDir& dir, const OnFinding& tell,
                            const OnProgress& progress);

}  // namespace baton::center
