// Cuts the front and the tail of a BatchLog, and raises its term.
#include <algorithm>
#include <limits>
#include <utility>

#include "common/base/check.h"
#include "common/storage/compat/batch_key.h"
#include "common/storage/log/batch_log.h"
#include "common/storage/segments/segment_keeper.h"

namespace baton {

void BatchLog::truncate_front(Lsn first_kept, KvBatch changes, Done done) {
  BATON_CHECK(first_kept <= durable_.next() && !cutting_front_);
  const Lsn from = first_;
  first_ = std::max(first_, first_kept);
  put_log_front(options_.log, first_, from, changes);
  cutting_front_ = true;
  // The changes must not overtake the records of earlier checkpoints.
  sink_->record(changes, [this, from, to = first_, done = std::move(done)](const Status& status) {
    if (status.ok()) return cut_front(from, to, done);
    cutting_front_ = false;
    done(status);
  });
}

void BatchLog::cut_front(Lsn from, Lsn to, Done done) {
  const auto outcome = std::make_shared<Status>();
  const Closure cut = [this, from, to, outcome] { *outcome = remove_front(from, to); };
  worker_.run(gate_.job(cut), gate_.on_loop([this, outcome, done = std::move(done)] {
    const JobGate::Watch watch(gate_);
    cutting_front_ = false;
    if (!outcome->ok()) stop(*outcome);
    if (watch.open()) done(*outcome);
  }));
}

// The last write records that removal is complete. After a crash before that, the next open
// retries.
Status BatchLog::remove_front(Lsn from, Lsn to) {
  constexpr std::uint64_t kPerWrite = 1000;
  const Lsn keys_end = std::min(to, store_.segments().first_lsn(options_.log).value_or(to));
  KvBatch removals;
  for (Lsn lsn = from; lsn < keys_end; lsn = lsn.next()) {
    if (lsn > from && (lsn.value() - from.value()) % kPerWrite == 0) {
      BATON_RETURN_IF_ERROR(store_.write(removals));
      removals.clear();
    }
    removals.remove(batch_key(options_.log, lsn));
  }
  if (from < to) put_log_front(options_.log, to, to, removals);
  // The segment that the last cut went through begins before `from`.
  return store_.segments().remove(options_.log, Lsn(), Lsn(to.value() - 1), {}, removals);
}

void BatchLog::record_term(Epoch term, KvBatch changes, Done done) {
  BATON_CHECK(term >= epoch_ && term.value() <= std::numeric_limits<std::uint32_t>::max());
  epoch_ = term;
  put_log_epoch(options_.log, {term, life_, durable_}, changes);
  const auto outcome = std::make_shared<Status>();
  commit_worker_.run(
      commit_gate_.job([this, outcome, changes]() mutable { *outcome = store_.write(changes); }),
      gate_.on_loop([this, outcome, done = std::move(done)] {
        const JobGate::Watch watch(gate_);
        if (!outcome->ok()) stop(*outcome);
        if (watch.open()) done(failure_);
      }));
}

void BatchLog::record(const KvBatch& changes, Done done) {
  ++recording_;
  sink_->record(changes, [this, done = std::move(done)](const Status& status) {
    --recording_;
    done(status);
  });
}

Status BatchLog::check_idle() const {
  BATON_RETURN_IF_ERROR(failure_);
  if (last_ == durable_ && !cutting_front_ && recording_ == 0) return {};
  return {ErrorCode::kRetryLater, "the log is being written"};
}

Status BatchLog::truncate_tail(Lsn last_kept, KvBatch changes) {
  BATON_RETURN_IF_ERROR(check_idle());
  const std::optional<Lsn> in_segments = store_.segments().first_lsn(options_.log);
  if (!in_segments || last_kept >= last_ || last_kept.next() < std::max(first_, *in_segments)) {
    return Status(
        ErrorCode::kInvalidArgument,
        "the log has no batch " + std::to_string(last_kept.next().value()) + " in its segments");
  }
  BATON_ASSIGN_OR_RETURN(const StoredBatch first_cut, reader_.get(last_kept.next()));
  return restart_after(last_kept, last_kept, first_cut.header.chain, changes);
}

Status BatchLog::skip_to(Lsn last, std::uint32_t chain, KvBatch changes) {
  BATON_RETURN_IF_ERROR(check_idle());
  BATON_CHECK(last >= first_);
  const Lsn from = last_ < first_ ? last.next() : first_;
  first_ = last.next();
  put_log_front(options_.log, first_, from, changes);
  BATON_RETURN_IF_ERROR(restart_after(last, last, chain, changes));
  return remove_front(from, first_);
}

Status BatchLog::skip_gap(Lsn last_kept, Lsn last, std::uint32_t chain, KvBatch changes) {
  BATON_RETURN_IF_ERROR(check_idle());
  const Lsn in_segments = store_.segments().first_lsn(options_.log).value_or(last_.next());
  for (Lsn lsn = last_kept.next(); lsn < in_segments; lsn = lsn.next())
    changes.remove(batch_key(options_.log, lsn));
  return restart_after(last_kept, last, chain, changes);
}

Status BatchLog::restart_after(Lsn last_kept, Lsn last, std::uint32_t chain, KvBatch& changes) {
  chain_ = chain;
  last_ = durable_ = checkpoint_ = last;
  since_checkpoint_ = 0;
  cache_.clear();
  cache_bytes_ = 0;
  put_log_epoch(options_.log, {epoch_, life_, last}, changes);
  put_log_checkpoint(options_.log, last, chain_, changes);

  LogSegments& segments = store_.segments();
  Status outcome = sink_->close();
  if (outcome.ok()) {
    outcome = segments.first_lsn(options_.log)
                  ? segments.cut_tail(options_.log, last_kept, changes, last)
                  : store_.write(changes);
  }
  sink_.reset();
  sink_ = make_keeper({durable_.next(), chain_});
  if (!outcome.ok()) store_.segments().env().stop(outcome);
  return outcome;
}

}  // namespace baton
