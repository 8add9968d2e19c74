// BatchSink: where the commits of a BatchLog go.
//
// A commit is place(), append() and synced(), and one commit is under way at a time. Only append()
// may run off the Loop.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <span>

#include "common/base/ids.h"
#include "common/base/loop.h"
#include "common/base/status.h"
#include "common/storage/batch_envelope.h"
#include "common/storage/leveldb/kv_store.h"
#include "common/storage/segments/segment_format.h"

namespace baton {

// A batch on its way to the disk.
struct SealedBatch {
  std::shared_ptr<const StoredBatch> batch;
  // The records of a checkpoint at this batch, which then ends its segment. Usually null.
  std::unique_ptr<KvBatch> checkpoint;
  LogSegmentHeader segment;  // its number is 0 until one is chosen
};

class BatchSink {
 public:
  // All run on the loop. on_room and on_failed may destroy the sink.
  struct Events {
    Closure on_room;                         // place() is worth another try
    std::function<void(Lsn)> on_checkpoint;  // the records of that checkpoint are durable
    std::function<void(const Status&)> on_failed;
  };
  using Done = std::function<void(Status)>;

  virtual ~BatchSink() = default;

  // What a batch takes beyond its own bytes.
  [[nodiscard]] virtual std::size_t frame_bytes() const = 0;

  // Finds room for the batches. Returns false if the commit has to wait for on_room.
  [[nodiscard]] virtual bool place(std::span<SealedBatch> batches) = 0;
  // Blocks until the batches are durable and readable. A failure stops the store.
  virtual Status append(std::span<const SealedBatch> batches) = 0;
  // Learns that append() has succeeded, and sees to the checkpoints among the batches.
  virtual void synced(std::span<const SealedBatch> batches) = 0;

  // Writes `changes` behind the records of all synced checkpoints, and posts `done`.
  virtual void record(const KvBatch& changes, Done done) = 0;
  // Records where the log ends. Nothing calls back afterwards. Blocks.
  // REQUIRES: no append() is running.
  virtual Status close() = 0;
};

}  // namespace baton
