// StretchTransfer reads what another copy of the shard asks for, and stores what such a copy has sent.
// It runs on the Worker, blocks, and shares no state with the loop.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/status.h"
#include "common/storage/segments/store.h"
#include "manager/storage/record_finder.h"
#include "manager/storage/stretch.h"

namespace baton::manager {

// Batches, or values of the KvStore with their keys.
struct StretchPart {
  std::vector<std::string> keys;
  std::vector<std::string> values;
  bool is_last = false;  // of a collected stretch
};

// A single record that another copy wants. One of the two is set.
struct WantedRecord {
  std::optional<ReadPlace> task{};
  std::optional<ResultRecordId> result{};
};

class StretchTransfer {
 public:
  StretchTransfer(Store& store, ShardId shard) : store_(store), shard_(shard) {}

  // Returns about 1 MiB of the batches from `from` on, or data_loss if the first is damaged.
  [[nodiscard]] Result<StretchPart> read_batches(const StretchRecord& stretch, Lsn from) const;
  // Returns as much of a collected stretch's dedup records and survivors, behind the key `after`.
  [[nodiscard]] Result<StretchPart> read_remains(const StretchRecord& stretch,
                                                 std::string_view after) const;
  // Returns the records that are intact, as survivors. Sets `is_last` unless it stopped for size.
  [[nodiscard]] Result<StretchPart> read_records(std::span<const WantedRecord> wanted) const;

  // Stores such values. With `whole`, also removes the survivors that this record does not list.
  // Returns invalid_argument for a key that is none of this shard's.
  Status store(const StretchPart& part, const StretchRecord* whole = nullptr);
  // Removes every record of the shard, the log and the stretches last, together with `changes`.
  Status erase(KvBatch& changes);

 private:
  Store& store_;
  const ShardId shard_;
};

}  // namespace baton::manager
