#include "common/storage/compat/leveldb_sink.h"

#include "common/storage/compat/batch_key.h"

namespace baton {

std::size_t LevelDbSink::frame_bytes() const { return successor_ ? successor_->frame_bytes() : 0; }

bool LevelDbSink::place(std::span<SealedBatch> batches) {
  if (!successor_ && store_.uses_segments()) {
    const BatchHeader& first = batches.front().batch->header;
    successor_ = make_successor_({first.lsn, first.chain});
  }
  return !successor_ || successor_->place(batches);
}

Status LevelDbSink::append(std::span<const SealedBatch> batches) {
  if (successor_) return successor_->append(batches);
  KvBatch changes;
  for (const SealedBatch& sealed : batches) {
    changes.put(batch_key(sealed.batch->header.log, sealed.batch->lsn()), sealed.batch->bytes);
    if (sealed.checkpoint) changes.append(*sealed.checkpoint);
  }
  return store_.write(changes);
}

void LevelDbSink::synced(std::span<const SealedBatch> batches) {
  if (successor_) return successor_->synced(batches);
  for (const SealedBatch& sealed : batches) {
    if (sealed.checkpoint) events_.on_checkpoint(sealed.batch->lsn());
  }
}

void LevelDbSink::record(const KvBatch& changes, Done done) {
  if (successor_) return successor_->record(changes, std::move(done));
  const auto outcome = std::make_shared<Status>();
  worker_.run(
      gate_.job([this, outcome, write = changes]() mutable { *outcome = store_.write(write); }),
      gate_.on_loop([this, outcome, done = std::move(done)] {
        const JobGate::Watch watch(gate_);
        if (const auto on_failed = events_.on_failed; !outcome->ok()) on_failed(*outcome);
        if (watch.open()) done(*outcome);
      }));
}

Status LevelDbSink::close() {
  gate_.close();
  return successor_ ? successor_->close() : Status();
}

}  // namespace baton
