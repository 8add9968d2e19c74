#include "backup/restore/shard_writer.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "common/raft/group_records.h"
#include "common/storage/files/small_record.h"
#include "common/storage/log/batch_log_meta.h"
#include "manager/storage/records/payload_keys.h"
#include "manager/storage/records/task_batch.h"

namespace baton::backup {

Status ShardWriter::add(SavedStretch stretch) {
  KvBatch changes;
  BATON_RETURN_IF_ERROR(stretch.collected
                            ? add_collected(*stretch.collected, stretch.content, changes)
                            : add_batches(std::move(stretch.content.values), changes));
  return store_.write(changes);
}

Status ShardWriter::finish(const Member& holder) {
  if (open_.end() != shard_.end) return gap();
  const Lsn last = open_.last();
  KvBatch changes;
  put_take_over(log_, {Lsn(1)}, changes);
  put_segment_tail(
      log_, {.from = next_segment_, .to = next_segment_, .first = last.next(), .synced = last},
      changes);
  put_log_epoch(log_, {shard_.term, Life(random_.uuid()), last}, changes);
  put_log_checkpoint(log_, last, chain_, changes);
  GroupBase base;
  base.configuration.members = {holder};
  if (last) base.terms = {{last, Term(shard_.term.value())}};
  put_group_base(log_, base, changes);
  put_hard_state(log_, {.self = holder.id}, changes);
  return store_.write(changes);
}

Status ShardWriter::add_collected(manager::StretchRecord record,
                                  const manager::StretchPart& content, KvBatch& changes) {
  if (record.first != open_.first() || record.from != open_.end()) return gap();
  for (std::size_t i = 0; i < content.keys.size(); ++i)
    changes.put(content.keys[i], content.values[i]);
  open_ = manager::OpenStretch(record.last.next(), record.to);
  // Its last batch is gone, so any CRC will do, except 0, which stands for an unknown one.
  chain_ = std::max(record.chain, 1U);
  put_stretch(std::move(record), changes);
  return {};
}

Status ShardWriter::add_batches(std::vector<std::string> saved, KvBatch& changes) {
  if (saved.empty()) return gap();
  std::vector<BatchPtr> batches;
  batches.reserve(saved.size());
  manager::DedupRuns dedup;
  for (std::string& bytes : saved) {
    const bool is_last = batches.size() + 1 == saved.size();
    BATON_ASSIGN_OR_RETURN(BatchPtr batch, seal_anew(std::move(bytes), is_last));
    BATON_RETURN_IF_ERROR(index(batch, dedup));
    batches.push_back(std::move(batch));
  }
  if (!dedup.empty()) {
    dedup.drop_resolved();
    const std::string key = manager::dedup_key(shard_.id, open_.first());
    changes.put(key, seal_record(key, manager::kDedupVersion, manager::encode_dedup(dedup)));
  }
  put_stretch(open_.close(), changes);
  return write_segment(batches, changes);
}

Result<BatchPtr> ShardWriter::seal_anew(std::string bytes, bool ends_stretch) {
  BATON_ASSIGN_OR_RETURN(const OpenedBatch old, open_batch(bytes));
  if (old.header.lsn != open_.last().next()) return gap();
  const bool is_data = old.header.kind == BatchKind::kData;
  const BatchHeader header{.log = log_,
                           .epoch = shard_.term,
                           .lsn = old.header.lsn,
                           .chain = chain_,
                           .synced = open_.last(),
                           .kind = is_data ? BatchKind::kData : BatchKind::kBarrier,
                           .end_mark = ends_stretch};
  bytes.resize(kBatchHeaderBytes + (is_data ? old.body.size() : 0));
  chain_ = seal_batch(header, bytes);
  return std::make_shared<const StoredBatch>(StoredBatch{header, chain_, std::move(bytes)});
}

Status ShardWriter::index(const BatchPtr& stored, manager::DedupRuns& dedup) {
  BATON_ASSIGN_OR_RETURN(const auto batch, manager::TaskBatch::decode(shard_.id, stored));
  if (batch->has_offsets() && batch->first() != open_.end()) return gap();
  const auto tasks = static_cast<std::uint32_t>(batch->end().value() - batch->first().value());
  open_.begin_batch(stored->lsn());
  open_.add_tasks(tasks, stored->bytes.size());
  for (const manager::TaskBatch::ResultPlace& result : batch->results())
    open_.add_result(result.task, result.token, result.kind, 0);
  BATON_ASSIGN_OR_RETURN(const auto runs, batch->runs(batch->first(), tasks));
  for (const manager::StoredRun& run : runs) {
    if (manager::is_deduplicated(run.attributes)) dedup.add(run);
  }
  return {};
}

// Each stretch gets a file of its own, so that its collection frees the file.
Status ShardWriter::write_segment(const std::vector<BatchPtr>& batches, KvBatch& changes) {
  const LogSegmentHeader header{log_, next_segment_++, random_.next()};
  SegmentTable table;
  table.last = Lsn(batches.front()->lsn().value() - 1);
  std::string bytes = encode_log_segment_header(header);
  std::uint32_t place = 0;
  for (const BatchPtr& batch : batches) {
    const SegmentFrame frame{.length = static_cast<std::uint32_t>(batch->bytes.size()),
                             .place = place++,
                             .batch_crc = batch->crc};
    append_segment_frame(frame, header.generation, bytes.size(), bytes);
    bytes += batch->bytes;
    table.add_batch(header, batch->bytes.size());
  }
  put_segment_record(log_, table.segments.begin()->second, changes);

  LogSegments& segments = store_.segments();
  BATON_ASSIGN_OR_RETURN(
      const BlockFilePtr file,
      segments.env().open_block_file(segments.path(log_, header.number), BlockMode::kCreate));
  const std::string_view whole = bytes;
  BATON_RETURN_IF_ERROR(file->write_at(0, {&whole, 1}));
  return file->sync();
}

void ShardWriter::put_stretch(manager::StretchRecord record, KvBatch& changes) const {
  record.term = Term(shard_.term.value());
  record.chain = chain_;
  const std::string key = manager::stretch_key(shard_.id, record.first);
  changes.put(key, seal_record(key, manager::kStretchVersion, manager::encode_stretch(record)));
}

Status ShardWriter::gap() const {
  return {ErrorCode::kDataLoss, "the backup of shard " + std::to_string(log_) +
                                    " has a gap after batch " +
                                    std::to_string(open_.last().value())};
}

}  // namespace baton::backup
