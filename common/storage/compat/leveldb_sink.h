// LevelDbSink: the sink of a log at feature level 1, whose batches are keys of the store, as 0.1.0
// reads them. From the first commit after Store::use_segments() it passes everything to a successor.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <span>
#include <utility>

#include "common/base/job_gate.h"
#include "common/base/loop.h"
#include "common/base/status.h"
#include "common/storage/segments/batch_sink.h"
#include "common/storage/segments/segment_records.h"
#include "common/storage/segments/store.h"

namespace baton {

class LevelDbSink final : public BatchSink {
 public:
  using MakeSuccessor = std::function<std::unique_ptr<BatchSink>(const TakeOver&)>;

  LevelDbSink(Worker& worker, Store& store, Events events, MakeSuccessor make_successor)
      : worker_(worker),
        store_(store),
        events_(std::move(events)),
        make_successor_(std::move(make_successor)) {}

  [[nodiscard]] std::size_t frame_bytes() const override;
  [[nodiscard]] bool place(std::span<SealedBatch> batches) override;
  // A checkpoint's records are in the same write as its batch.
  Status append(std::span<const SealedBatch> batches) override;
  void synced(std::span<const SealedBatch> batches) override;
  void record(const KvBatch& changes, Done done) override;
  Status close() override;

 private:
  Worker& worker_;
  Store& store_;
  const Events events_;
  const MakeSuccessor make_successor_;
  std::unique_ptr<BatchSink> successor_;
  JobGate gate_;
};

}  // namespace baton
