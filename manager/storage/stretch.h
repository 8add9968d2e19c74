// StretchRecord: the metadata of a closed stretch of the log, kept in memory and on disk.
//
// A shard's records are contiguous from batch 1 and offset 1 up to the open stretch, so a missing
// one is detected.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/ids.h"
#include "common/base/status.h"
#include "manager/storage/log_store.h"

namespace baton::manager {

// Consecutive offsets.
struct OffsetRun {
  Offset first;
  std::uint64_t count = 0;
  friend bool operator==(const OffsetRun&, const OffsetRun&) = default;
};

// REQUIRES: `offsets` is strictly ascending.
std::vector<OffsetRun> to_runs(const std::vector<Offset>& offsets);
bool contains(const std::vector<OffsetRun>& runs, Offset offset);

// Maps a batch to its first offset. A stretch indexes its first batch and then about one per 64
// KiB.
struct IndexEntry {
  Offset first;
  Lsn lsn;
  friend bool operator==(const IndexEntry&, const IndexEntry&) = default;
};

struct StretchRecord {
  Lsn first;  // batches first..last
  Lsn last;
  Offset from;  // tasks [from, to)
  Offset to;
  std::uint64_t bytes = 0;
  std::vector<IndexEntry> index;        // empty once collected
  std::vector<ResultRecordId> results;  // only the live ones once collected
  bool collected = false;               // its batches are gone
  std::vector<OffsetRun> survivors;     // live tasks that collection copied out
  // Of the last batch, if the shard had copies by then. Otherwise the term is 0, or 1 with a known CRC.
  Term term{};
  std::uint32_t chain = 0;

  // Returns true if nothing survived. Adjacent empty stretches are merged into one record.
  [[nodiscard]] bool empty() const { return collected && survivors.empty() && results.empty(); }
};

std::string encode_stretch(const StretchRecord& record);
// Returns data_loss if `body` is malformed.
Result<StretchRecord> decode_stretch(std::string_view body);

inline constexpr std::uint8_t kStretchVersion = 1;

}  // namespace baton::manager
