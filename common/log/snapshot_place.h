// Locates the ledger's current snapshot: a record in the store identifies the snapshot file.
#pragma once

#include <cstdint>
#include <string>

#include "common/base/ids.h"
#include "common/base/status.h"
#include "common/storage/leveldb/kv_store.h"

namespace baton {

struct SnapshotPlace {
  Lsn index;                // 0 if there is no snapshot
  std::uint32_t chain = 0;  // CRC of the batch at `index`, to which the next batch is chained
};

void put_snapshot_place(const SnapshotPlace& place, KvBatch& changes);
// Returns index 0 if there is no record. May fail with data_loss or unsupported_version.
Result<SnapshotPlace> read_snapshot_place(const KvStore& store);

inline constexpr std::string_view kSnapshotFilePrefix = "snapshot-";
std::string snapshot_path(const std::string& directory, Lsn index);

}  // namespace baton
