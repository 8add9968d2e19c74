// Verifies a center's history from its data directory. The center may be running: finished segments
// never change, and only whole records are read from the open one. There are three checks.
//
// The hash chain must link every entry to all earlier ones.
//
// A replay, from an empty ledger or from the snapshot at the oldest segment, must produce the same
// transitions, times and names for every entry, and the same state as every kept snapshot.
//
// The transitions alone must satisfy the guarantees (core/auditor.h), and no task may be lost: at
// the end, ledger and auditor must agree on the state of every task.
//
// If the snapshot at the oldest segment is missing, the replay starts at the first available one.
// Earlier tasks are then not verified, and the report notes this.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include <leveldb/env.h>

#include "common/base/ids.h"
#include "common/base/status.h"
#include "common/storage/fsck/examine_finding.h"

namespace baton::center {

struct AuditReport {
  Lsn first;  // The range of checked entries; 0 if there are none.
  Lsn last;
  std::uint64_t segments = 0;  // Finished segments.
  bool open_end = false;       // The last entries come from an unfinished segment.
  // The replay began after this entry (0 for an empty ledger). Unset if no replay was possible.
  std::optional<Lsn> replayed_from;
  std::uint64_t entries = 0;
  std::uint64_t replayed = 0;  // Entries that were also replayed.
  std::uint64_t transitions = 0;
  std::uint64_t tasks = 0;  // Created tasks, including void ones.
  std::uint64_t claims = 0;
  std::uint64_t completions = 0;
  std::uint64_t uncertain = 0;   // Attempts that were cut off.
  std::uint64_t unfinished = 0;  // Known tasks that are unfinished at the end.
  std::vector<std::string> notes;

  // The first problem found. The audit stops there.
  struct Problem {
    std::string file;
    Lsn index;  // 0 if the problem is not tied to an entry.
    std::string what;
    friend bool operator==(const Problem&, const Problem&) = default;
  };
  std::optional<Problem> problem;

  friend bool operator==(const AuditReport&, const AuditReport&) = default;
};

// Runs jobs, possibly several at once, and returns when all have ended.
using RunJobs = std::function<void(const std::vector<std::function<void()>>&)>;

// Fails with not_found if there is no archive. Needs memory for a ledger, an auditor and one
// record.
//
// With `run_jobs`, one job checks the guarantees over the whole history while others replay from
// one kept snapshot to the next, each with a ledger of its own. They share `env`, and one of them
// calls `progress`. If any has something to report, the audit starts over and goes in order.
Result<AuditReport> audit_archive(leveldb::Env& env, const std::string& data,
                                  const OnProgress& progress, const RunJobs& run_jobs = {});

}  // namespace baton::center
