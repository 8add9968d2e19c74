// LogSlice: a piece of a log that can be read at once, for walking through all its tasks backwards.
//
// A slice is chosen on the loop and read on any worker. Reading it fills no cache and needs only the
// store, so the log may be collected or erased meanwhile. The reader then finds tasks missing.
#pragma once

#include <cstdint>
#include <functional>
#include <string_view>
#include <vector>

#include "common/base/ids.h"
#include "common/base/time.h"
#include "common/storage/segments/store.h"
#include "manager/storage/local_log.h"
#include "manager/storage/stretch.h"

namespace baton::manager {

struct LogSlice {
  Offset from{1};  // tasks [from, to)
  Offset to{1};
  Lsn first{};  // batches first..last, unless it has survivors
  Lsn last{};
  std::vector<OffsetRun> survivors{};

  [[nodiscard]] bool empty() const { return from == to; }
};

// Returns the newest slice below `before`, which is empty if no task is stored there. It has about
// 1 MiB, and is never more than a stretch. REQUIRES: `before` is at most the log's durable end.
LogSlice slice_before(const LocalLog& log, Offset before);
// Returns the number of tasks that are stored below `before`.
std::uint64_t tasks_before(const LocalLog& log, Offset before);

// The views are valid while the slice is read.
struct SlicedTask {
  Offset offset;
  std::string_view payload;
  std::string_view attributes;  // The tasks of a run in a batch share these very bytes.
  WallTime stored_at;           // 0 for a survivor
};

// Visits the intact tasks, newest first, until `visit` returns false. Returns false if a task was
// missing or damaged. Blocks.
bool read_slice(const Store& store, ShardId shard, const LogSlice& slice,
                const std::function<bool(const SlicedTask&)>& visit);

}  // namespace baton::manager
