// StretchTransfer reads what another copy of the shard asks for, and stores what such a copy has sent.
// Calls and callbacks happen on the loop, and the disk is used on the Worker. A part has about 1 MiB.
// See "Catching up" in docs/internals/copies.md.
#pragma once

#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/job_gate.h"
#include "common/base/loop.h"
#include "common/base/status.h"
#include "common/storage/segments/store.h"
#include "manager/storage/local_log.h"
#include "manager/storage/repairer.h"

namespace baton::manager {

// Batches, or values of the KvStore with their keys.
struct StretchPart {
  std::vector<std::string> keys;
  std::vector<std::string> values;
  bool is_last = false;  // of a collected stretch
};

class StretchTransfer {
 public:
  StretchTransfer(Loop& loop, Worker& worker, Store& store, ShardId shard, LocalLog& log,
                  Repairer& repairer)
      : loop_(loop),
        worker_(worker),
        store_(store),
        shard_(shard),
        log_(log),
        repairer_(repairer) {}

  struct Part {
    StretchRecord stretch{};  // has no last batch if `from` lies in no closed stretch
    StretchPart content{};
  };
  // Reads the batches of a closed stretch from `from` on, or fails with data_loss if that one is
  // damaged. Of a collected stretch it reads the dedup records and survivors behind the key `after`.
  void read_part(Lsn from, std::string after, std::function<void(Result<Part>)> done);
  // Reads those of the records that are intact, as survivors. Sets `is_last` unless it stopped for
  // size. Fails with unavailable if this copy does not reach that far yet.
  void read_survivors(const std::vector<std::string>& keys,
                      std::function<void(Result<StretchPart>)> done);
  // Stores survivors and dedup records. With `whole`, also removes the survivors that this record
  // does not list. Fails with invalid_argument for any other key, and then stores nothing.
  void store_part(StretchPart part, std::optional<StretchRecord> whole,
                  std::function<void(Status)> done);

 private:
  // One of the two is set.
  struct WantedRecord {
    std::optional<ReadPlace> task{};
    std::optional<ResultRecordId> result{};
  };

  // These run on the Worker, and must not touch log_.
  Result<Part> read_stretch(StretchRecord stretch, Lsn from, std::string_view after) const;
  Result<StretchPart> read_records(std::span<const WantedRecord> wanted) const;
  Status write(const StretchPart& part, const StretchRecord* whole);

  Loop& loop_;
  Worker& worker_;
  Store& store_;
  const ShardId shard_;
  LocalLog& log_;
  Repairer& repairer_;
  JobGate gate_;  // must be last, so that it closes before other members are destroyed
};

// The two ways of read_part(), for a part that ends once it has `bytes`. They block.
Result<StretchPart> read_batches(const Store& store, ShardId shard, Lsn from, Lsn last,
                                 std::size_t bytes);
Result<StretchPart> read_collected(const Store& store, ShardId shard, const StretchRecord& stretch,
                                   std::string_view after, std::size_t bytes);

// Removes every record of a shard. The log and the stretches go last, together with `changes`. Blocks.
Status erase_shard(Store& store, ShardId shard, KvBatch& changes);

}  // namespace baton::manager
