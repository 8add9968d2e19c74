#include <algorithm>
#include <utility>

#include "common/base/check.h"
#include "common/storage/compat/batch_key.h"
#include "common/storage/segments/log_segments.h"
#include "manager/storage/payload_log.h"
#include "manager/storage/records/payload_keys.h"

namespace baton::manager {
namespace {

// So many stretches may be urgent before they are closed here, or become urgent at once.
constexpr std::size_t kUrgentMax = 16;

}  // namespace

std::optional<LogStore::Dropped> PayloadLog::next_dropped(Offset from) const {
  const StretchRecord* start = table_.find(std::max(from, Offset(1)));
  if (start == nullptr) return {};
  for (const StretchRecord& stretch : table_.from(start->first)) {
    if (stretch.collected && stretch.to > from)
      return Dropped{std::max(from, stretch.from), stretch.to};
  }
  return {};
}

void PayloadLog::note_live(Offset first, std::uint64_t count) {
  for (Offset offset = first; offset.value() < first.value() + count; offset = offset.next()) {
    if (table_.was_dropped(offset)) repairer_.note_lost(offset);
  }
}

Lsn PayloadLog::collectable_lsn() const { return log_ ? log_->checkpoint_lsn() : recorded_; }

void PayloadLog::collect_soon(Lsn first) {
  if (first <= open_.first() || urgent_.size() < kUrgentMax) urgent_.insert(first);
}

void PayloadLog::collect_rest_soon() {
  const std::vector<Stretch> left = closed_stretches(kUrgentMax);
  if (left.size() == kUrgentMax) return;
  for (const Stretch& stretch : left) urgent_.insert(stretch.first);
}

// Nothing says how the records are spread over the range, so each stretch is charged with all of them.
void PayloadLog::note_freed(Offset first, Offset last, std::uint64_t tasks, std::uint64_t bytes) {
  const auto charge = [&](Lsn stretch, Offset from, Offset to) {
    const std::uint64_t within =
        std::min(to.value() - 1, last.value()) + 1 - std::max(from, first).value();
    if (within == 0) return;
    freed_[stretch].tasks += std::min(tasks, within);
    freed_[stretch].task_bytes += bytes;
  };
  if (const StretchRecord* start = table_.find(first)) {
    for (const StretchRecord& stretch : table_.from(start->first)) {
      if (stretch.from > last) break;
      if (!stretch.empty()) charge(stretch.first, stretch.from, stretch.to);
    }
  }
  if (last >= table_.end_offset()) charge(open_.first(), table_.end_offset(), last.next());
}

void PayloadLog::note_freed(Lsn first, Lsn last, std::uint64_t results, std::uint64_t bytes) {
  const auto charge = [&](Lsn stretch) {
    freed_[stretch].results += results;
    freed_[stretch].result_bytes += bytes;
  };
  for (const StretchRecord& stretch : table_.from(first)) {
    if (stretch.first > last) break;
    if (!stretch.results.empty()) charge(stretch.first);
  }
  if (last >= open_.first()) charge(open_.first());
}

LogStore::StretchNews PayloadLog::take_stretch_news() {
  StretchNews news;
  for (const StretchRecord& stretch : table_.from(news_from_)) {
    if (stretch.last > collectable_lsn()) break;
    news_from_ = stretch.last.next();
    if (!stretch.empty()) news.closed.push_back(stretch.first);
  }
  while (!freed_.empty() && freed_.begin()->first < news_from_)
    news.freed.insert(freed_.extract(freed_.begin()));
  const auto unclosed = urgent_.lower_bound(news_from_);
  news.urgent.assign(urgent_.begin(), unclosed);
  urgent_.erase(urgent_.begin(), unclosed);
  return news;
}

std::optional<Stretch> PayloadLog::closed_stretch(Lsn first) const {
  const StretchRecord* found = table_.find(first);
  if (found == nullptr || found->empty() || found->last > collectable_lsn()) return {};
  if (std::ranges::count(collections_, found->first, &Collection::first) > 0) return {};
  std::uint64_t tasks = found->collected ? 0 : found->to.value() - found->from.value();
  for (const OffsetRun& run : found->survivors) tasks += run.count;
  return Stretch{found->first,
                 found->last,
                 found->from,
                 found->to,
                 found->bytes,
                 found->results,
                 repairer_.has_damaged_batch(found->first),
                 tasks};
}

std::uint64_t PayloadLog::disk_bytes(const Stretch& stretch) const {
  const ShardId shard = options_.shard;
  if (stretch.bytes > 0)
    return std::max(stretch.bytes,
                    store_.segments().bytes(shard.value(), stretch.first, stretch.last));
  return store_.table_bytes(survivor_key(shard, stretch.from), survivor_key(shard, stretch.to)) +
         store_.table_bytes(result_survivors_from(shard, stretch.first),
                            result_survivors_from(shard, stretch.last.next()));
}

std::vector<Stretch> PayloadLog::closed_stretches(std::size_t max) const {
  std::vector<Stretch> stretches;
  for (const bool collected : {false, true}) {
    for (const StretchRecord& record : table_.all()) {
      if (stretches.size() >= max) return stretches;
      if (record.collected != collected) continue;
      if (auto stretch = closed_stretch(record.first)) stretches.push_back(std::move(*stretch));
    }
  }
  return stretches;
}

void PayloadLog::collect(const Stretch& stretch, std::vector<Offset> live,
                         std::vector<ResultRecordId> live_results,
                         std::function<void(Status)> done) {
  collect_within(std::nullopt, stretch, std::move(live), std::move(live_results),
                 [done = std::move(done)](const auto& weight) { done(weight.status()); });
}

void PayloadLog::collect_within(std::optional<std::uint64_t> bytes_max, const Stretch& stretch,
                                std::vector<Offset> live, std::vector<ResultRecordId> live_results,
                                Weighed done) {
  BATON_CHECK(!options_.is_held());
  std::sort(live.begin(), live.end());
  live.erase(std::unique(live.begin(), live.end()), live.end());
  collections_.push_back(
      {stretch.first, std::move(live), std::move(live_results), bytes_max, std::move(done)});
  if (collections_.size() == 1) collect_next();
}

// Starts the first queued collection. They run one at a time, because neighbours may be merged.
void PayloadLog::collect_next() {
  if (collections_.empty()) return;
  const Collection& next = collections_.front();
  const StretchRecord* stretch = table_.find(next.first);
  const auto outcome = std::make_shared<Result<Collector::Outcome>>(
      Status(ErrorCode::kNotFound, "there is no such closed stretch"));
  const auto finish = [this, outcome] {
    const JobGate::Watch watch(gate_);
    const Collection collection = std::move(collections_.front());
    collections_.pop_front();
    // Otherwise one that the callback asks for starts by itself.
    const bool others_wait = !collections_.empty();
    finish_collection(collection, *outcome);
    if (others_wait && watch.open()) collect_next();
  };
  if (stretch == nullptr || stretch->first != next.first || stretch->last > collectable_lsn()) {
    loop_.post(gate_.on_loop(finish));
    return;
  }
  worker_.run(gate_.job([this, outcome, job = collector_job(*stretch, next)] {
    *outcome = Collector(store_, options_.shard).collect(job);
  }),
              gate_.on_loop(finish));
}

Collector::Job PayloadLog::collector_job(const StretchRecord& stretch,
                                         const Collection& collection) const {
  Collector::Job job;
  job.stretch = stretch;
  job.has_other_voters = has_other_voters_;
  job.copied_bytes_max = collection.bytes_max;
  job.live = collection.live;
  job.live_results = collection.live_results;
  for (const Lsn beside : {Lsn(stretch.first.value() - 1), stretch.last.next()}) {
    const StretchRecord* neighbour = table_.find(beside);
    if (neighbour != nullptr && neighbour->empty()) job.empty_neighbours.push_back(*neighbour);
  }
  job.old_dedup = dedup_.deletable_with(stretch.first);
  return job;
}

// Queues the keys that a collection has deleted. `stretch` is the record from before it.
void PayloadLog::reclaim(const StretchRecord& stretch, const Collector::Outcome& outcome) {
  if (!reclaimer_ || !deleted_) return;
  const ShardId shard = options_.shard;
  const Lsn end = stretch.last.next();
  const std::optional<Lsn> in_segments = store_.segments().first_lsn(shard.value());
  if (!stretch.collected && (!in_segments || stretch.first < *in_segments)) {
    const std::string from = batch_key(shard.value(), stretch.first);
    const std::string to = batch_key(shard.value(), end);
    room_.note_kept(from, to, 0);
    reclaimer_->add(from, to, stretch.bytes);
  }
  // A process that ended before its compaction has left survivors in the tables that nobody has counted.
  const auto forgotten = [&](const std::string& from, const std::string& to) {
    const std::uint64_t bytes = stretch.collected ? store_.table_bytes(from, to) : 0;
    return bytes - std::min(bytes, outcome.kept.bytes);
  };
  const auto add_survivors = [&](const std::string& from, const std::string& to,
                                 std::uint64_t deleted) {
    if (stretch.collected) room_.note_kept(from, to, outcome.kept.bytes);
    deleted_->add(from, to, std::max(deleted, forgotten(from, to)));
  };
  add_survivors(survivor_key(shard, stretch.from), survivor_key(shard, stretch.to),
                outcome.task_bytes_deleted);
  add_survivors(result_survivors_from(shard, stretch.first), result_survivors_from(shard, end),
                outcome.result_bytes_deleted);
  deleted_->add(stretch_key(shard, stretch.first), stretch_key(shard, end),
                encode_stretch(stretch).size());
  for (const Lsn lsn : outcome.old_dedup) {
    deleted_->add(dedup_key(shard, lsn), dedup_key(shard, lsn.next()),
                  outcome.dedup_bytes_deleted / outcome.old_dedup.size());
  }
}

// The range may span many merged stretches, so this splits it into short compactions, and skips the parts
// that are already empty.
template <class Number, class Key>
void PayloadLog::reclaim_rest(Number from, Number to, const Key& key) {
  BATON_CHECK(deleted_.has_value());
  const std::uint64_t bytes = store_.table_bytes(key(from), key(to));
  if (bytes <= Reclaimer::kBytes || from.next() == to) {
    if (bytes > 0) room_.note_kept(key(from), key(to), 0);
    return deleted_->add(key(from), key(to), bytes);
  }
  const Number middle(from.value() + (to.value() - from.value()) / 2);
  reclaim_rest(from, middle, key);
  reclaim_rest(middle, to, key);
}

// Reclaims what an earlier process has deleted of a stretch. If that still has survivors, their next
// collection finds the deleted ones.
void PayloadLog::reclaim_rest(const StretchRecord& collected) {
  const ShardId shard = options_.shard;
  const Lsn end = collected.last.next();
  reclaim_rest(collected.first, end, [shard](Lsn lsn) { return batch_key(shard.value(), lsn); });
  if (!collected.empty()) return;
  reclaim_rest(collected.from, collected.to, std::bind_front(survivor_key, shard));
  reclaim_rest(collected.first, end, std::bind_front(result_survivors_from, shard));
  reclaim_rest(collected.first, end, std::bind_front(stretch_key, shard));
}

std::uint64_t PayloadLog::unreclaimed_bytes() const {
  return reclaimer_ && deleted_ ? reclaimer_->bytes() + deleted_->bytes() : 0;
}

void PayloadLog::reclaim_now() {
  if (!reclaimer_ || !deleted_) return;
  deleted_->pass_on_eagerly();
  reclaimer_->start();
}

void PayloadLog::finish_collection(const Collection& collection,
                                   const Result<Collector::Outcome>& outcome) {
  if (!outcome.ok()) return collection.done(outcome.status());
  if (!outcome.value().kept.declined) {
    if (const StretchRecord* before = table_.find(collection.first)) {
      reclaim(*before, outcome.value());
      if (!before->collected && !before->results.empty())
        repairer_.find_missing_survivors(outcome.value().stretch);
    }
    table_.replace(outcome.value().stretch);
    ++collected_so_far_;
    repairer_.note_collected(collection.first);
    dedup_.note_collected(collection.first, outcome.value().old_dedup);
    for (const Offset offset : outcome.value().damaged) repairer_.note_damaged(offset);
  }
  collection.done(outcome.value().kept);
}

}  // namespace baton::manager
