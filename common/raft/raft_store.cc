#include "common/raft/raft_store.h"

#include <algorithm>
#include <utility>

#include "common/base/check.h"

namespace baton {

Result<std::unique_ptr<RaftStore>> RaftStore::open(Loop& loop, Worker& worker, Store& store,
                                                   Random& random, Options options) {
  std::unique_ptr<RaftStore> self(new RaftStore(worker, store, std::move(options)));
  const Options& own = self->options_;
  BatchLog::Options batches = own.batches;
  BATON_ASSIGN_OR_RETURN(std::optional<GroupRecords> records,
                         read_group_records(store, batches.log));
  self->has_group_records_ = batches.keeps_epoch = records.has_value();
  if (!records)
    records.emplace().base.configuration.members = {
        {.id = kFounder, .name = own.name, .voter = true}};
  self->hard_state_ = records->hard_state;
  if (self->has_group_records_ && own.doubtful && *own.doubtful != self->hard_state_.doubtful) {
    self->hard_state_.doubtful = *own.doubtful;
    KvBatch changes;
    put_hard_state(batches.log, self->hard_state_, changes);
    BATON_RETURN_IF_ERROR(store.write(changes));
  }

  const LogSegments& segments = store.segments();
  BATON_RETURN_IF_ERROR(
      segments.check_recorded(batches.log, own.snapshot.next(), segments.last_lsn(batches.log)));
  batches.cache_bytes = 0;
  BATON_ASSIGN_OR_RETURN(self->log_, BatchLog::open(loop, worker, store, random, std::move(batches),
                                                    [](const StoredBatch&) { return Status(); }));
  self->snapshot_ = own.snapshot;
  if (own.keeps_batches) self->first_ = own.snapshot.next();
  const Lsn first = self->first();
  if (self->has_group_records_ ? first > own.snapshot.next() : first != own.snapshot.next()) {
    return Status(ErrorCode::kDataLoss, "the log begins at entry " + std::to_string(first.value()) +
                                            ", its snapshot ends at entry " +
                                            std::to_string(own.snapshot.value()));
  }
  self->term_ = Term(self->log_->epoch().value());
  if (!self->has_group_records_) self->hard_state_ = {kFounder, self->term_, kFounder};
  self->terms_ = std::move(records->base.terms);
  self->configurations_[own.snapshot] = std::move(records->base.configuration);
  BATON_RETURN_IF_ERROR(self->read_tail());
  return self;
}

Status RaftStore::read_tail() {
  last_ = options_.snapshot;
  chain_ = options_.snapshot_chain;
  terms_.erase(terms_.upper_bound(last_), terms_.end());
  if (terms_.empty())
    return {ErrorCode::kDataLoss, "the term of the log's snapshot is not recorded"};
  return log_->reader().scan(last_.next(), log_->last_lsn(), chain_,
                             [this](const StoredBatch& batch) {
                               return remember(std::make_shared<const StoredBatch>(batch));
                             });
}

void RaftStore::start(Events events) {
  events_ = std::move(events);
  log_->set_on_failed(events_.on_failed);
  if (has_group_records_) log_->commit_off_the_loop();
}

// ---- the hard state ----

void RaftStore::set_vote(Term term, MemberId voted_for) {
  // The term never falls, and a member votes once in it (thesis 3.4).
  BATON_CHECK(term > term_ || (term == term_ && !this->voted_for()));
  hard_state_.voted_in = term_ = term;
  hard_state_.voted_for = voted_for;
  record_hard_state();
}

void RaftStore::set_doubtful(bool doubtful) {
  if (std::exchange(hard_state_.doubtful, doubtful) != doubtful) record_hard_state();
}

void RaftStore::record_hard_state() {
  auto records = std::make_unique<KvBatch>();
  put_hard_state(options_.batches.log, hard_state_, *records);
  if (!std::exchange(has_group_records_, true)) {
    put_group_base(options_.batches.log, {configurations_.begin()->second, terms_}, *records);
    log_->commit_off_the_loop();
  }
  ++records_;
  ops_.push_back({.term = term_, .records = std::move(records)});
  pump();
}

// ---- the entries ----

Lsn RaftStore::stored() const {
  Lsn stored = log_->durable_lsn();
  for (const Op& op : ops_) stored = std::min(stored, op.last_kept.value_or(stored));
  return stored;
}

Term RaftStore::term_of(Lsn index) const {
  const auto next = terms_.upper_bound(index);
  if (index > last_ || index.next() < first() || next == terms_.begin()) return {};
  return std::prev(next)->second;
}

Lsn RaftStore::generation_start() const {
  return std::ranges::find(configurations_, configuration().generation(),
                           [](const auto& entry) { return entry.second.generation(); })
      ->first;
}

BatchPtr RaftStore::recent(Lsn index) const {
  if (index > last_ || last_.value() - index.value() >= recent_.size()) return nullptr;
  return recent_[recent_.size() - 1 - (last_.value() - index.value())];
}

std::uint32_t RaftStore::chain_at(Lsn index) const {
  BATON_CHECK(index == last_ || recent(index.next()));
  return index == last_ ? chain_ : recent(index.next())->header.chain;
}

void RaftStore::append(BatchKind kind, std::string_view body, std::uint32_t work, bool end_mark) {
  if (kind == BatchKind::kConfiguration && !has_group_records_) record_hard_state();
  proposed_in_ = term_;
  StoredBatch batch;
  batch.header = {
      options_.batches.log, Epoch(term_.value()), last_.next(), chain_, stored(), kind, end_mark};
  batch.bytes.reserve(kBatchHeaderBytes + body.size() + kBatchFooterBytes);
  batch.bytes.assign(kBatchHeaderBytes, '\0').append(body);
  batch.crc = seal_batch(batch.header, batch.bytes);
  append(std::make_shared<const StoredBatch>(std::move(batch)), work);
}

void RaftStore::append(BatchPtr batch, std::uint32_t work) {
  BATON_CHECK(batch->lsn() == last_.next() && batch->header.chain == chain_);
  BATON_CHECK(remember(batch).ok());
  ops_.push_back({.batch = std::move(batch), .work = work});
  pump();
}

Status RaftStore::remember(BatchPtr batch) {
  last_ = batch->lsn();
  chain_ = batch->crc;
  const Term term(batch->header.epoch.value());
  if (term != proposed_in_) received_to_ = last_;
  if (terms_.rbegin()->second != term) terms_[last_] = term;
  if (batch->header.kind == BatchKind::kConfiguration) {
    BATON_ASSIGN_OR_RETURN(configurations_[last_], decode_configuration(batch->body()));
  }
  recent_bytes_ += batch->bytes.size();
  recent_.push_back(std::move(batch));
  return {};
}

// Raft cuts no committed entry, unless a member has lost what it had acknowledged. Only the leader
// that proposed an entry knows that it did not commit it, and only until it restarts.
void RaftStore::save_tail(Lsn last_kept) {
  std::string bytes;
  bool may_be_confirmed = false;
  for (Lsn index = last_kept.next(); index <= last_; index = index.next()) {
    const BatchPtr entry = recent(index);
    BATON_CHECK(entry != nullptr);
    bytes += entry->bytes;
    const bool has_data = entry->header.kind == BatchKind::kData && !entry->body().empty();
    may_be_confirmed |= has_data && index <= received_to_;
  }
  if (!may_be_confirmed) return;
  const std::string name =
      "entries-" + std::to_string(options_.batches.log) + "-" + std::to_string(chain_);
  const Status kept = store_.dropped().keep_entries(name, last_kept.next().value(), bytes);
  if (!kept.ok()) store_.segments().env().stop(kept);
}

void RaftStore::cut(Lsn last_kept) {
  save_tail(last_kept);
  chain_ = chain_at(last_kept);
  for (; last_ > last_kept; last_ = Lsn(last_.value() - 1)) {
    recent_bytes_ -= recent_.back()->bytes.size();
    recent_.pop_back();
  }
  terms_.erase(terms_.upper_bound(last_), terms_.end());
  configurations_.erase(configurations_.upper_bound(last_), configurations_.end());
  ops_.push_back({.last_kept = last_kept});
  pump();
}

void RaftStore::release(Lsn index, Lsn wanted_from) {
  while (!recent_.empty() && recent_.front()->lsn() <= index) {
    if (recent_.front()->lsn() >= wanted_from && recent_bytes_ <= options_.recent_bytes) return;
    recent_bytes_ -= recent_.front()->bytes.size();
    recent_.pop_front();
  }
}

void RaftStore::pump() {
  while (!ops_.empty() && !writing_records_ && log_->failure().ok()) {
    Op& op = ops_.front();
    if (op.batch) {
      const Lsn index = op.batch->lsn();
      log_->append(std::move(op.batch), op.work);
      log_->when_durable(index, [this](const Status& status) { on_written(status); });
    } else if (op.records) {
      writing_records_ = true;
      log_->record_term(Epoch(op.term.value()), *op.records, [this](const Status& status) {
        writing_records_ = false;
        if (status.ok()) --records_;
        on_written(status);
      });
    } else if (const Status cut = log_->truncate_tail(op.last_kept.value_or(Lsn()), {});
               !cut.ok()) {
      // Whatever keeps the log busy pumps again when it is done.
      if (cut.code() != ErrorCode::kRetryLater) store_.segments().env().stop(cut);
      return;
    }
    ops_.pop_front();
  }
}

void RaftStore::on_written(const Status& status) {
  if (!status.ok()) return;  // The log reports it.
  pump();
  events_.on_progress();
}

void RaftStore::read(Lsn from, std::size_t bytes, std::function<void(std::vector<BatchPtr>)> done) {
  const auto found = std::make_shared<std::vector<BatchPtr>>();

  const Lsn last(last_.value() - recent_.size());
  const auto take = [this, from, bytes, found](Lsn index, std::string_view stored) mutable {
    Result<StoredBatch> batch = check_batch(options_.batches.log, index, std::string(stored));
    if (!batch.ok() || index.value() != from.value() + found->size()) return false;
    found->push_back(std::make_shared<const StoredBatch>(std::move(batch).value()));
    bytes -= std::min(bytes, stored.size());
    return bytes > 0;
  };
  worker_.run(gate_.job([this, from, last, take, found] {
    // The entry is given up for good below, so one failed read must not decide that.
    constexpr int kAttempts = 3;
    for (int attempt = 0; attempt < kAttempts && found->empty(); ++attempt) {
      if (log_->reader().scan_raw(from, last, take).ok()) return;
    }
  }),
              gate_.on_loop([this, from, found, done = std::move(done)] {
                if (found->empty()) readable_from_ = std::max(readable_from_, from.next());
                done(std::move(*found));
              }));
}

// ---- snapshots ----

Lsn RaftStore::oldest_affordable() const {
  const std::vector<SegmentRecord> segments = store_.segments().list(options_.batches.log);
  std::uint64_t bytes = 0;
  for (auto segment = segments.rbegin(); segment != segments.rend(); ++segment) {
    bytes += segment->bytes;
    if (bytes > options_.lag_bytes_max) return segment->last.next();
  }
  return first();
}

void RaftStore::compact(Lsn index, std::uint32_t chain, Lsn wanted_from, KvBatch changes,
                        BatchLog::Done done) {
  Lsn first_kept = index.next();
  if (wanted_from < first_kept) {
    const Lsn affordable = options_.keeps_batches ? first() : oldest_affordable();
    first_kept = std::min(first_kept, std::max({wanted_from, first(), affordable}));
  }
  terms_.erase(terms_.begin(), std::prev(terms_.upper_bound(Lsn(first_kept.value() - 1))));
  if (has_group_records_)
    put_group_base(options_.batches.log, {configuration_at(index), terms_}, changes);
  // No batch may remain to supply the CRC.
  put_log_checkpoint(options_.batches.log, index, chain, changes);
  const auto finish = [this, index, done = std::move(done)](const Status& status) {
    configurations_.erase(configurations_.begin(), std::prev(configurations_.upper_bound(index)));
    if (status.ok()) pump();
    done(status);
  };
  if (!options_.keeps_batches) return log_->truncate_front(first_kept, std::move(changes), finish);
  first_ = first_kept;
  snapshot_ = index;
  log_->record(changes, finish);
}

Status RaftStore::skip_to(LogPosition snapshot, std::uint32_t chain,
                          const Configuration& configuration, KvBatch changes) {
  BATON_CHECK(is_settled());
  const GroupBase base{configuration, {{snapshot.index, snapshot.term}}};
  put_group_base(options_.batches.log, base, changes);
  BATON_RETURN_IF_ERROR(options_.keeps_batches
                            ? log_->skip_gap(snapshot_, snapshot.index, chain, std::move(changes))
                            : log_->skip_to(snapshot.index, chain, std::move(changes)));
  last_ = snapshot_ = snapshot.index;
  first_ = last_.next();
  chain_ = chain;
  terms_ = base.terms;
  configurations_ = {{last_, configuration}};
  recent_.clear();
  recent_bytes_ = 0;
  return {};
}

}  // namespace baton
