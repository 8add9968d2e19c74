#include <utility>

#include "common/base/check.h"
#include "common/storage/files/small_record.h"
#include "manager/storage/payload_log.h"
#include "manager/storage/records/dedup_record.h"
#include "manager/storage/records/payload_keys.h"

namespace baton::manager {

// Returns the batch to append to, and writes its prologue if it is new.
BatchLog::Gathering PayloadLog::gather(std::uint32_t records, std::size_t bytes) {
  BATON_CHECK(log_ != nullptr);  // nothing is appended to a sealed shard
  BatchLog::Gathering batch = log_->gather(records, bytes);
  if (batch.fresh) {
    batch_begun_at_ = loop_.wall_now();
    write_prologue(batch.body, open_.end(), batch_begun_at_);
    open_.begin_batch(batch.lsn);
    recent_.push_back({open_.end(), batch.lsn});
    while (recent_.front().lsn <= durable_lsn() && log_->cached(recent_.front().lsn) == nullptr) {
      recent_.pop_front();
    }
  }
  return batch;
}

LogStore::Appended PayloadLog::append_tasks(const TaskAttributes& attributes,
                                            std::span<const std::string_view> payloads) {
  BATON_CHECK(!payloads.empty());
  const auto count = static_cast<std::uint32_t>(payloads.size());
  std::size_t bytes = payloads.size() * RecordHeader::kBytes;
  for (const std::string_view payload : payloads) bytes += payload.size();

  const BatchLog::Gathering batch = gather(count, bytes);
  const std::size_t before = batch.body.size();
  WrittenRun run = write_task_run(batch.body, options_.shard, open_.end(), attributes, payloads);
  Appended appended{batch.lsn, open_.end(), std::move(run.content_hash), run.crc_last};
  if (is_deduplicated(attributes)) {
    dedup_.open_runs().add(attributes, appended.first, batch_begun_at_, appended.content_hash);
  }
  open_.add_tasks(count, batch.body.size() - before);
  return appended;
}

Lsn PayloadLog::append_result(const ResultRecord& result) {
  const BatchLog::Gathering batch = gather(1, result.bytes.size());
  const std::size_t before = batch.body.size();
  write_result(batch.body, result);
  open_.add_result(result.task, result.token, result.kind, batch.body.size() - before);
  return batch.lsn;
}

void PayloadLog::close_batch() {
  BATON_CHECK(log_ != nullptr);
  log_->close_batch();
}

void PayloadLog::when_durable(Lsn lsn, std::function<void(Status)> done) {
  BATON_CHECK(log_ != nullptr);
  log_->when_durable(lsn, std::move(done));
}

void PayloadLog::put_stretch(const StretchRecord& record, KvBatch& changes) const {
  const std::string key = stretch_key(options_.shard, record.first);
  changes.put(key, seal_record(key, kStretchVersion, encode_stretch(record)));
}

// The stretch and dedup records become durable with the last batch or after it. If a crash loses
// them, the next open reads the batches and calls this again.
void PayloadLog::add_stretch(StretchRecord record, KvBatch& changes) {
  put_stretch(record, changes);
  dedup_.close_stretch(record.first, changes);
  table_.add(std::move(record));
}

}  // namespace baton::manager
