// Snapshots: the ledger's tables as pages of bytes, each with its own checksum.
//
// Page layout, little-endian: magic "BLSN" · version u16 · section u16 · number u32 (from 0) ·
// items u32 · bytes u32 · items · CRC32C u32 of everything before it. The last page has section
// kEnd. Numbers inside items are varints; snapshot_fields.h lists the fields. Derived state (ready
// sets, rings, heaps) is rebuilt on restore and checked against the stored counts.
//
// The version follows from the rules of the latest entry (common/compat/formats.h), so a ledger is
// written exactly as the release of its level wrote it. A new field goes behind `ar.since(level)`,
// and a new section stays empty below its level.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "center/core/ledger_snapshot.h"
#include "center/core/tables/tables.h"

namespace baton::center {

inline constexpr std::uint32_t kSnapshotMagic = 0x4e534c42;  // "BLSN"

enum class SnapshotSection : std::uint16_t {
  kCounters = 1,
  kManagers = 2,
  kShards = 3,
  kTaskPages = 4,
  kQueues = 5,
  kRows = 6,
  kSessions = 7,
  kLines = 8,
  kProducers = 9,
  kMovedNumbers = 10,
  kCompletions = 11,
  kBars = 12,
  kJobs = 13,
  kReasons = 14,
  kEnd = 15,
  kTaskOptions = 16,
  kOrderKeys = 17,
  kFairKeys = 18,
  kKeys = 19,
  kFamilies = 20,
  kPendingChildren = 21,
  kDependents = 22,
  kLent = 23,
  kCheckpoints = 24,
  kProgress = 25,
  kTitles = 26,
  kTitleRuns = 27,
  kOrigins = 28,
  kAgents = 29,
  kMigrations = 30,
  kLogs = 36,
  kCompletionRuns = 37,  // replaces kCompletions from level 5 on
  kCatalog = 38,
  kTopics = 39,
  kSaveNumbers = 40,
  kSuspensions = 41,
  kSignals = 42,
  kKeptChildren = 43,
  kRates = 44,
  kVisits = 45,
  kSingleTasks = 46,
  kSparedDead = 48,
  kToReconsider = 49,
  kDeathNotices = 50,
  kWorkflows = 51,
  kMessages = 52,
  kMessageIds = 53,
  kCancelRequests = 54,
};

// Fails with data_loss, naming the first damaged page or the inconsistency, or with
// unsupported_version if no level writes the pages' version.
Result<Tables> read_snapshot(const std::vector<std::string>& pages);

}  // namespace baton::center
