// Builds the report that the ledger gets for a run of stored tasks. Appending and scanning the log
// both use it, so that a report is the same after a restart.
#pragma once

#include <span>

#include "manager/core/created_reporter.h"
#include "manager/storage/log_store.h"

namespace baton::manager {

// `content_hash` has one entry per task. The caller sets `first`, `crc_last`, `stored_at` and
// `resolved_below`.
ReportRun report_run(const TaskAttributes& attributes, std::span<const std::uint64_t> content_hash);

}  // namespace baton::manager
