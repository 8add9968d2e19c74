#include "common/storage/log/batch_log.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "common/base/check.h"
#include "common/storage/compat/leveldb_sink.h"
#include "common/storage/segments/segment_keeper.h"

namespace baton {
namespace {

// Room for the footer, and for what a caller adds around the bytes that it announced.
constexpr std::size_t kBatchSlackBytes = 128;

}  // namespace

// The batches that one sync makes durable.
struct BatchLog::Commit {
  std::vector<SealedBatch> batches;
  std::uint32_t records = 0;
  std::size_t bytes = 0;
  Status outcome;
};

BatchLog::BatchLog(Loop& loop, Worker& worker, Store& store, Options options)
    : loop_(loop),
      worker_(worker),
      commit_worker_(options.workers.commits != nullptr ? *options.workers.commits : worker),
      store_(store),
      options_(std::move(options)),
      reader_(store, options_.log),
      pending_(std::make_unique<Commit>()),
      pacer_(options_.sync_mode) {}

BatchLog::~BatchLog() {
  commit_gate_.close();
  gate_.close();
  // If this fails, the next open recovers as after a crash.
  if (sink_) static_cast<void>(sink_->close());
}

Result<std::unique_ptr<BatchLog>> BatchLog::open(Loop& loop, Worker& worker, Store& store,
                                                 Random& random, Options options,
                                                 const BatchReader::Visit& on_tail) {
  std::unique_ptr<BatchLog> log(new BatchLog(loop, worker, store, std::move(options)));
  BATON_RETURN_IF_ERROR(log->recover(random, on_tail));
  BATON_RETURN_IF_ERROR(log->open_sink());
  // The listener may run on any thread, even after this log is destroyed, so it only posts to the
  // loop.
  store.add_on_failed([&loop, stop = log->gate_.on_loop([raw = log.get()] {
    raw->stop(raw->store_.failure());
  })](const Status&) { loop.post(stop); });
  return log;
}

// Takes again the checkpoints whose records a crash has lost, and starts the next epoch.
Status BatchLog::recover(Random& random, const BatchReader::Visit& on_tail) {
  const LogSegments& segments = store_.segments();
  const std::size_t frame_bytes = segments.first_lsn(options_.log) ? kSegmentFrameBytes : 0;
  KvBatch changes;
  const auto visit = [&](const StoredBatch& batch) -> Status {
    BATON_RETURN_IF_ERROR(on_tail(batch));
    since_checkpoint_ += frame_bytes + batch.bytes.size();
    if (since_checkpoint_ >= options_.checkpoint_bytes &&
        segments.ends_segment(options_.log, batch.lsn())) {
      take_checkpoint(batch.lsn(), batch.crc, changes);
      checkpoint_ = batch.lsn();
    }
    return {};
  };
  BATON_ASSIGN_OR_RETURN(const LogState state, recover_log(store_, options_.log, visit));
  first_ = state.first;
  last_ = durable_ = state.last;
  checkpoint_ = std::max(checkpoint_, state.checkpoint);
  chain_ = state.crc;
  epoch_ = options_.keeps_epoch ? state.opened.epoch : state.opened.epoch.next();
  life_ = Life(random.uuid());
  generations_ = random.fork();
  if (epoch_) put_log_epoch(options_.log, {epoch_, life_, last_}, changes);
  if (!changes.empty()) BATON_RETURN_IF_ERROR(store_.write(changes));
  return remove_front(state.removed_to, state.first);
}

Status BatchLog::open_sink() {
  if (!store_.uses_segments() && !store_.segments().first_lsn(options_.log)) {
    sink_ = std::make_unique<LevelDbSink>(worker_, store_, sink_events(),
                                          std::bind_front(&BatchLog::make_keeper, this));
    return {};
  }
  std::unique_ptr<SegmentKeeper> keeper = make_keeper({durable_.next(), chain_});
  if (!options_.keeps_epoch) BATON_RETURN_IF_ERROR(keeper->prepare_first());
  sink_ = std::move(keeper);
  return {};
}

BatchSink::Events BatchLog::sink_events() {
  return {.on_room = [this] { commit_when_due(); },
          .on_checkpoint = [this](Lsn lsn) { checkpoint_ = lsn; },
          .on_failed = [this](const Status& failure) { stop(failure); }};
}

// REQUIRES: the log has no other keeper.
std::unique_ptr<SegmentKeeper> BatchLog::make_keeper(const TakeOver& take_over) {
  SegmentKeeper::Options options;
  options.log = options_.log;
  options.segment_bytes = options_.checkpoint_bytes;
  options.take_over = take_over;
  options.rests = options_.rests;
  options.seed = generations_.next();
  options.events = sink_events();
  Worker& upkeep = options_.workers.upkeep != nullptr ? *options_.workers.upkeep : worker_;
  return std::make_unique<SegmentKeeper>(loop_, upkeep, store_.segments(), std::move(options));
}

void BatchLog::take_checkpoint(Lsn last, std::uint32_t crc, KvBatch& changes) {
  since_checkpoint_ = 0;
  put_log_checkpoint(options_.log, last, crc, changes);
  if (options_.on_checkpoint) options_.on_checkpoint(last, changes);
}

BatchLog::Gathering BatchLog::gather(std::uint32_t records, std::size_t bytes) {
  if (!failure_.ok()) {
    open_ = {};  // it will never be written, so do not let it grow
  } else if (open_.records > 0 && (open_.records + records > options_.batch_records_max ||
                                   open_.bytes.size() + bytes > options_.batch_bytes_max)) {
    seal_open_batch();
  }
  const bool fresh = open_.records == 0;
  const std::size_t needed =
      std::max(open_.bytes.size(), kBatchHeaderBytes) + bytes + kBatchSlackBytes;
  if (needed > open_.bytes.capacity()) open_.bytes.reserve(std::max(needed, expected_bytes_));
  open_.grew = !fresh;
  if (fresh) {
    last_ = last_.next();
    open_.bytes.assign(kBatchHeaderBytes, '\0');
  }
  open_.records += std::max(records, std::uint32_t{1});
  schedule_commit();
  return {last_, open_.bytes, fresh};
}

void BatchLog::close_batch() {
  if (open_.records > 0 && failure_.ok()) seal_open_batch();
}

void BatchLog::schedule_commit() {
  if (commit_in_flight_ || commit_posted_ || !failure_.ok()) return;
  commit_posted_ = true;
  // Everything added in this turn shares one sync, and the turn's answers do not wait for it.
  loop_.post_last(gate_.on_loop([this] {
    const auto commit = [this] {
      commit_posted_ = false;
      commit_when_due();
    };
    // A sync on the loop would hold up what has arrived during this turn, so that is read first.
    pacer_.runs_on_worker(waiting()) ? commit() : loop_.post_last(gate_.on_loop(commit));
  }));
}

CommitLoad BatchLog::waiting() const {
  return {pending_->records + open_.records, pending_->bytes + open_.bytes.size(),
          loop_.has_unread_input()};
}

void BatchLog::commit_when_due() {
  if (commit_in_flight_ || waiting().records == 0 || !failure_.ok()) return;
  if (open_.records > 0) seal_open_batch();
  if (sink_->place(pending_->batches)) start_commit();
}

void BatchLog::seal_open_batch() {
  const BatchHeader header{options_.log, epoch_, last_, chain_, durable_};
  const std::uint32_t crc = seal_batch(header, open_.bytes);
  expected_bytes_ =
      std::max(expected_bytes_ / 4 * 3, open_.grew ? open_.bytes.size() + kBatchSlackBytes : 0);
  enqueue(
      std::make_shared<const StoredBatch>(StoredBatch{header, crc, std::exchange(open_.bytes, {})}),
      std::exchange(open_.records, 0));
}

void BatchLog::append(BatchPtr batch, std::uint32_t records) {
  if (!failure_.ok()) return;
  const BatchHeader& header = batch->header;
  BATON_CHECK(open_.records == 0 && header.lsn == last_.next() && header.chain == chain_ &&
              header.epoch <= epoch_);
  last_ = header.lsn;
  enqueue(std::move(batch), std::max(records, std::uint32_t{1}));
  schedule_commit();
}

void BatchLog::enqueue(BatchPtr batch, std::uint32_t records) {
  const std::size_t bytes = batch->bytes.size();
  chain_ = batch->crc;
  pending_->records += records;
  pending_->bytes += bytes;
  SealedBatch& sealed = pending_->batches.emplace_back();
  sealed.batch = std::move(batch);
  remember(sealed.batch);
  since_checkpoint_ += bytes + sink_->frame_bytes();
  const bool is_marked = sealed.batch->header.end_mark || last_ == segment_end_;
  if (options_.ends_at_marks ? !is_marked : since_checkpoint_ < options_.checkpoint_bytes) return;
  sealed.checkpoint = std::make_unique<KvBatch>();
  take_checkpoint(last_, chain_, *sealed.checkpoint);
}

void BatchLog::start_commit() {
  const bool on_worker = pacer_.runs_on_worker(waiting());
  const std::shared_ptr<Commit> commit = std::exchange(pending_, std::make_unique<Commit>());
  const MonoTime started = loop_.now();
  commit_in_flight_ = true;
  const auto write = [this, commit] { commit->outcome = sink_->append(commit->batches); };
  if (on_worker) {
    return commit_worker_.run(commit_gate_.job(write), gate_.on_loop([this, commit, started] {
      finish_commit(*commit, loop_.now() - started);
    }));
  }
  write();
  loop_.post(gate_.on_loop(
      [this, commit, took = loop_.now() - started] { finish_commit(*commit, took); }));
}

void BatchLog::finish_commit(const Commit& commit, Duration took) {
  commit_in_flight_ = false;
  store_.count_sync(took);
  if (options_.on_synced) options_.on_synced(took);
  pacer_.finished(took);
  if (!commit.outcome.ok()) return stop(commit.outcome);
  if (!failure_.ok()) return;  // the waiters have already received the failure
  durable_ = commit.batches.back().batch->lsn();
  sink_->synced(commit.batches);
  std::multimap<Lsn, Done> ready;
  const auto end = waiters_.upper_bound(durable_);
  while (waiters_.begin() != end) ready.insert(ready.end(), waiters_.extract(waiters_.begin()));
  // The worker can sync while the callbacks run. A sync on the loop waits until their answers are out.
  if (pacer_.runs_on_worker(waiting())) commit_when_due();
  const JobGate::Watch watch(gate_);
  release(std::move(ready), Status());
  if (watch.open() && waiting().records > 0) schedule_commit();
}

void BatchLog::stop(const Status& failure) {
  if (!failure_.ok()) return;
  failure_ = failure.with_code(ErrorCode::kUnavailable);
  const JobGate::Watch watch(gate_);
  const auto on_failed = std::exchange(on_failed_, nullptr);
  release(std::exchange(waiters_, {}), failure_);
  if (watch.open() && on_failed) on_failed(failure_);
}

void BatchLog::release(std::multimap<Lsn, Done> waiters, const Status& outcome) {
  const JobGate::Watch watch(gate_);
  const Status status = outcome;  // a callback may destroy the owner of `outcome`
  for (const auto& [lsn, done] : waiters) {
    if (!watch.open()) return;
    done(status);
  }
}

void BatchLog::when_durable(Lsn lsn, Done done) {
  if (!failure_.ok() || lsn <= durable_) {
    loop_.post(gate_.on_loop([done = std::move(done), status = failure_] { done(status); }));
    return;
  }
  BATON_CHECK(lsn <= last_);
  waiters_.emplace(lsn, std::move(done));
}

std::shared_ptr<const StoredBatch> BatchLog::cached(Lsn lsn) const {
  if (lsn > durable_ || cache_.empty() || lsn < cache_.front()->lsn()) return nullptr;
  return cache_[lsn.value() - cache_.front()->lsn().value()];
}

void BatchLog::remember(std::shared_ptr<const StoredBatch> batch) {
  cache_bytes_ += batch->bytes.capacity();
  cache_.push_back(std::move(batch));
  while (cache_bytes_ > options_.cache_bytes && !cache_.empty()) {
    cache_bytes_ -= cache_.front()->bytes.capacity();
    cache_.pop_front();
  }
}

void BatchLog::read(Lsn lsn, std::function<void(Result<StoredBatch>)> done) {
  const auto post = [&](Result<StoredBatch> batch) {
    loop_.post(gate_.on_loop([done = std::move(done), batch = std::move(batch)] { done(batch); }));
  };
  if (lsn < first_ || lsn > durable_) {
    post(Status(ErrorCode::kNotFound,
                "batch " + std::to_string(lsn.value()) + " is not in the log"));
    return;
  }
  if (const auto batch = cached(lsn)) {
    post(*batch);
    return;
  }
  const auto found =
      std::make_shared<Result<StoredBatch>>(Status(ErrorCode::kInternal, "not read"));
  worker_.run(
      gate_.job([this, lsn, found] { *found = reader_.get(lsn); }),
      gate_.on_loop([this, done = std::move(done), lsn, found] {
        // The retained range has no gaps, so a missing batch is data loss.
        if (found->status().code() == ErrorCode::kNotFound && lsn >= first_ && lsn <= durable_) {
          done(
              Status(ErrorCode::kDataLoss, "batch " + std::to_string(lsn.value()) + " is missing"));
        } else {
          done(std::move(*found));
        }
      }));
}

}  // namespace baton
