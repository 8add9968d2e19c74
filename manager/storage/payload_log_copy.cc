// A PayloadLog as one of several copies: it takes what its group has committed, and serves the others.
#include <algorithm>
#include <utility>

#include "common/base/check.h"
#include "common/storage/files/small_record.h"
#include "manager/storage/payload_log.h"
#include "manager/storage/records/payload_keys.h"

namespace baton::manager {
namespace {

Status differs(ShardId shard, Lsn lsn) {
  return {ErrorCode::kDataLoss, "history differs: another copy of shard " +
                                    std::to_string(shard.value()) + " has another batch " +
                                    std::to_string(lsn.value())};
}

bool is_same(const StretchRecord& a, const StretchRecord& b) {
  return a.last == b.last && a.collected == b.collected && a.survivors == b.survivors &&
         a.results == b.results;
}

}  // namespace

bool PayloadLog::may_become_copy() const {
  return collections_.empty() && durable_lsn() == open_.last();
}

Status PayloadLog::become_copy(KvBatch& changes) {
  BATON_CHECK(!is_copy() && may_become_copy());
  end_ = open_.last();
  log_.reset();  // That writes the waiting stretch records.
  recent_.clear();
  BATON_RETURN_IF_ERROR(store_.failure());
  std::optional<std::uint32_t> chain;
  BATON_ASSIGN_OR_RETURN(const LogState state,
                         recover_log(store_, options_.shard.value(), [&](const StoredBatch& batch) {
                           if (!chain) chain = batch.header.chain;
                           return Status();
                         }));
  chain_ = state.crc;
  recorded_ = Lsn(table_.end_lsn().value() - 1);
  is_copy_ = true;
  if (recorded_) set_chain(chain.value_or(state.crc), changes);
  return {};
}

PayloadLog::Base PayloadLog::base() const {
  if (table_.all().empty()) return {};
  return {table_.all().back().last, table_.all().back().chain};
}

void PayloadLog::set_chain(std::uint32_t chain, KvBatch& changes) {
  StretchRecord record = table_.all().back();
  record.term = std::max(record.term, Term(1));
  record.chain = chain;
  if (open_.empty()) chain_ = chain;
  put_stretch(record, changes);
  table_.replace(std::move(record));
}

Status PayloadLog::take(const BatchPtr& batch, bool will_be_read) {
  if (batch->header.chain != chain_) return differs(options_.shard, end_);
  BATON_ASSIGN_OR_RETURN(std::shared_ptr<const TaskBatch> taken, index_batch(batch));
  if (will_be_read) cache_.add(std::move(taken));
  end_ = batch->lsn();
  chain_ = batch->crc;
  return {};
}

void PayloadLog::close_stretch_at(const StoredBatch& last, KvBatch& changes) {
  StretchRecord record = open_.close();
  record.term = Term(last.header.epoch.value());
  record.chain = last.crc;
  add_stretch(std::move(record), changes);
}

Result<StretchRecord> PayloadLog::fit(StretchRecord record) const {
  const Lsn first = table_.end_lsn();
  if (record.empty() && record.first < first) {
    record.first = first;
    record.from = table_.end_offset();
  }
  if (!record.collected || record.first != first || record.last < end_ ||
      record.from != table_.end_offset() || record.to < open_.end())
    return differs(options_.shard, first);
  record.term = std::max(record.term, Term(1));
  return record;
}

void PayloadLog::skip(StretchRecord record) {
  end_ = recorded_ = record.last;
  chain_ = record.chain;
  open_ = OpenStretch(record.last.next(), record.to);
  open_dedup_.clear();
  list_dedup_records(record.first);
  look_for_gaps(record);
  if (!record.results.empty()) newest_result_ = record.results.back();
  table_.add(std::move(record));
}

void PayloadLog::list_dedup_records(Lsn from) {
  // One that is missed here only stays for longer.
  static_cast<void>(store_.scan(dedup_key(options_.shard, from),
                                dedup_key(ShardId(options_.shard.value() + 1), Lsn(0)),
                                [this](std::string_view key, std::string_view) {
                                  const Lsn first(number_of_key(key));
                                  if (recent_dedup_.empty() || first > recent_dedup_.back())
                                    note_dedup_record(first);
                                  return true;
                                }));
}

bool PayloadLog::is_empty() const {
  return open_.empty() && std::ranges::all_of(table_.all(), &StretchRecord::empty);
}

// ---- for other copies ----

void PayloadLog::read_part(Lsn from, std::string after, std::function<void(Result<Part>)> done) {
  const StretchRecord* stretch = table_.find(from);
  if (stretch == nullptr) return loop_.post(gate_.on_loop([done] { done(Part()); }));
  const auto part = std::make_shared<Result<Part>>(Part{.stretch = *stretch});
  const auto read = [this, part, from, after] {
    StretchRecord& record = part->value().stretch;
    const StretchTransfer transfer(store_, options_.shard);
    Result<StretchPart> found = record.collected ? transfer.read_remains(record, after)
                                                 : transfer.read_batches(record, from);
    if (!found.ok()) return void(*part = found.status());
    part->value().content = std::move(found).value();
    if (!record.collected || record.chain != 0) return;
    const Result<StoredBatch> next =
        BatchReader(store_, options_.shard.value()).get(record.last.next());
    if (next.ok()) record.chain = next.value().header.chain;
  };
  worker_.run(gate_.job(read), gate_.on_loop([this, part, from, after = std::move(after),
                                              done = std::move(done), was = *stretch] {
    if (!is_same(was, *table_.find(from))) return read_part(from, after, done);
    if (part->status().code() == ErrorCode::kDataLoss) spoil(from);
    done(std::move(*part));
  }));
}

void PayloadLog::read_survivors(const std::vector<std::string>& keys,
                                std::function<void(Result<StretchPart>)> done) {
  std::vector<WantedRecord> wanted;
  bool is_behind = false;
  for (const std::string& key : keys) {
    if (const std::optional<Offset> offset = task_of_key(options_.shard, key)) {
      is_behind |= *offset >= durable_end();
      if (*offset < durable_end()) wanted.push_back({.task = place_of(*offset)});
    } else if (const std::optional<ResultRecordId> id = result_of_key(options_.shard, key)) {
      is_behind |= id->lsn > end_;
      wanted.push_back({.result = id});
    }
  }
  const auto part =
      std::make_shared<Result<StretchPart>>(Status(ErrorCode::kUnavailable, "this copy is behind"));
  worker_.run(gate_.job([this, part, wanted, is_behind] {
    if (!is_behind) *part = StretchTransfer(store_, options_.shard).read_records(wanted);
  }),
              gate_.on_loop([part, done = std::move(done)] { done(std::move(*part)); }));
}

void PayloadLog::store_part(StretchPart part, std::optional<StretchRecord> whole,
                            std::function<void(Status)> done) {
  const auto outcome = std::make_shared<Status>();
  worker_.run(gate_.job([this, outcome, part = std::move(part), whole = std::move(whole)] {
    *outcome = StretchTransfer(store_, options_.shard).store(part, whole ? &*whole : nullptr);
  }),
              gate_.on_loop([outcome, done = std::move(done)] { done(*outcome); }));
}

}  // namespace baton::manager
