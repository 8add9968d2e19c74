#include "manager/storage/payload_log.h"

#include <utility>

#include "common/base/check.h"
#include "common/storage/log/batch_reader.h"
#include "common/storage/segments/log_segments.h"
#include "manager/storage/damaged_tail.h"
#include "manager/storage/records/dedup_record.h"

namespace baton::manager {

PayloadLog::PayloadLog(Loop& loop, Worker& worker, Store& store, Options options,
                       StretchTable table)
    : loop_(loop),
      worker_(worker),
      store_(store),
      options_(std::move(options)),
      finder_(store, options_.shard),
      table_(std::move(table)),
      open_(table_.end_lsn(), table_.end_offset()),
      cache_(options_.cache_bytes) {
  for (const StretchRecord& stretch : table_.all()) {
    if (!stretch.results.empty()) newest_result_ = stretch.results.back();
  }
  if (options_.background == nullptr) return;
  reclaimer_.emplace(
      loop, *options_.background,
      [&store](const std::string& from, const std::string& to) { store.compact(from, to); },
      std::bind_front(&CompactionRoom::fits, &room_));
  deleted_.emplace(store, *reclaimer_);
  // Reclaim the space that an earlier process collected but did not compact.
  for (const StretchRecord& stretch : table_.all()) {
    if (stretch.collected) reclaim_rest(stretch);
  }
}

Result<std::unique_ptr<PayloadLog>> PayloadLog::open(Loop& loop, Worker& worker, Store& store,
                                                     Random& random, Options options) {
  BATON_CHECK(options.shard && options.shard.value() <= kShardIdMax);
  BATON_ASSIGN_OR_RETURN(StretchTable table, StretchTable::load(store, options.shard));
  for (const StretchRecord& stretch : table.all()) {
    if (stretch.collected) continue;
    BATON_RETURN_IF_ERROR(
        store.segments().check_recorded(options.shard.value(), stretch.first, stretch.last));
  }
  std::unique_ptr<PayloadLog> log(
      new PayloadLog(loop, worker, store, std::move(options), std::move(table)));
  BATON_RETURN_IF_ERROR(log->recover(random));
  log->verifier_.schedule_step();
  return log;
}

Status PayloadLog::recover(Random& random) {
  BATON_ASSIGN_OR_RETURN(has_lost_end_, read_lost_end(store_, options_.shard));
  if (is_copy_) {
    epoch_ = Epoch(1);
    life_ = Life(random.uuid());
    end_ = recorded_ = base().last;
    chain_ = base().chain;
    dedup_.list_stored(Lsn());
    return {};
  }
  const auto on_tail = [this](const StoredBatch& stored) {
    return index_batch(std::make_shared<const StoredBatch>(stored)).status();
  };
  Lsn last;
  if (options_.sealed) {
    BATON_ASSIGN_OR_RETURN(const LogState state,
                           recover_log(store_, options_.shard.value(), on_tail));
    epoch_ = state.opened.epoch;
    life_ = state.opened.life;
    end_ = recorded_ = last = state.last;
    chain_ = state.crc;
  } else {
    BatchLog::Options options;
    options.log = options_.shard.value();
    options.sync_mode = options_.sync_mode;
    options.workers = options_.workers;
    options.checkpoint_bytes = options_.stretch_bytes;
    options.cache_bytes = options_.cache_bytes;
    options.on_checkpoint = [this](Lsn end, KvBatch& changes) {
      BATON_CHECK(open_.last() == end);
      add_stretch(open_.close(), changes);
    };
    BATON_ASSIGN_OR_RETURN(
        log_, BatchLog::open(loop_, worker_, store_, random, std::move(options), on_tail));
    epoch_ = log_->epoch();
    life_ = log_->life();
    last = log_->last_lsn();
  }
  const Lsn known = open_.last();
  if (last == known) return {};
  return Status(ErrorCode::kDataLoss, "the stretch records of shard " +
                                          std::to_string(options_.shard.value()) +
                                          " end at batch " + std::to_string(known.value()) +
                                          ", its log at batch " + std::to_string(last.value()));
}

// Adds a batch that was not appended here to the open stretch.
Result<std::shared_ptr<const TaskBatch>> PayloadLog::index_batch(const BatchPtr& stored) {
  const auto name = [&] {
    return "batch " + std::to_string(stored->lsn().value()) + " of shard " +
           std::to_string(options_.shard.value());
  };
  if (stored->lsn() != open_.last().next()) {
    return Status(ErrorCode::kDataLoss, "the last stretch record before " + name() + " is missing");
  }
  Result<std::shared_ptr<const TaskBatch>> decoded = TaskBatch::decode(options_.shard, stored);
  if (!decoded.ok()) {
    return decoded.status().with_prefix(name() + ": ");
  }
  const TaskBatch& batch = *decoded.value();
  if (batch.has_offsets() && batch.first() != open_.end()) {
    return Status(ErrorCode::kDataLoss, name() + " begins at offset " +
                                            std::to_string(batch.first().value()) + " where " +
                                            std::to_string(open_.end().value()) + " should follow");
  }
  const std::size_t all = static_cast<std::size_t>(kOffsetMax);
  BATON_ASSIGN_OR_RETURN(std::vector<StoredRun> runs, batch.runs(batch.first(), all));
  open_.begin_batch(stored->lsn());
  open_.add_tasks(static_cast<std::uint32_t>(batch.end().value() - batch.first().value()),
                  stored->bytes.size());
  for (const StoredRun& run : runs) {
    if (is_deduplicated(run.attributes)) dedup_.open_runs().add(run);
  }
  for (const TaskBatch::ResultPlace& result : batch.results()) {
    open_.add_result(result.task, result.token, result.kind, 0);
    newest_result_ = {result.task, result.token, result.kind, stored->lsn()};
  }
  return decoded;
}

Epoch PayloadLog::written_epoch() const {
  if (open_.last() != durable_lsn()) return epoch_;
  const Result<StoredBatch> last = BatchReader(store_, options_.shard.value()).get(open_.last());
  return last.ok() ? last.value().header.epoch : epoch_;
}

Lsn PayloadLog::durable_lsn() const { return log_ ? log_->durable_lsn() : end_; }

Offset PayloadLog::durable_end() const {
  const Lsn next = durable_lsn().next();
  if (next > open_.last()) return open_.end();
  return recent_[next.value() - recent_.front().lsn.value()].first;
}

void PayloadLog::set_on_failed(std::function<void(const Status&)> on_failed) {
  if (log_) {
    log_->set_on_failed(std::move(on_failed));
    return;
  }
  store_.add_on_failed(
      [&loop = loop_, tell = gate_.on_loop([this, on_failed = std::move(on_failed)] {
        on_failed(store_.failure());
      })](const Status&) { loop.post(tell); });
}

}  // namespace baton::manager
