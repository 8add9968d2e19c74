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

// A compaction rewrites whole tables, so a stretch's survivors are left to LevelDB below this size.
constexpr std::uint64_t kSurvivorBytesReclaimed = std::uint64_t{128} << 10;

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

void PayloadLog::note_read(std::span<const Offset> offsets) {
  for (auto at = offsets.begin(); at != offsets.end();) {
    const StretchRecord* stretch = table_.find(*at);
    const Offset from = stretch != nullptr ? stretch->from : table_.end_offset();
    const Offset to = stretch != nullptr ? stretch->to : open_.end();
    const auto end = std::find_if(at + 1, offsets.end(),
                                  [&](Offset offset) { return offset < from || offset >= to; });
    tasks_read_[stretch != nullptr ? stretch->first : open_.first()] +=
        static_cast<std::uint64_t>(end - at);
    at = end;
  }
}

LogStore::StretchNews PayloadLog::take_stretch_news() {
  StretchNews news;
  for (const StretchRecord& stretch : table_.from(news_from_)) {
    if (stretch.last > collectable_lsn()) break;
    news_from_ = stretch.last.next();
    if (stretch.empty()) continue;
    news.closed[stretch.first] = stretch.to.value() - stretch.from.value() + stretch.results.size();
  }
  while (!tasks_read_.empty() && tasks_read_.begin()->first < news_from_) {
    news.read.insert(tasks_read_.extract(tasks_read_.begin()));
  }
  const auto unclosed = urgent_.lower_bound(news_from_);
  news.urgent.assign(urgent_.begin(), unclosed);
  urgent_.erase(urgent_.begin(), unclosed);
  return news;
}

std::optional<Stretch> PayloadLog::closed_stretch(Lsn first) const {
  const StretchRecord* found = table_.find(first);
  if (found == nullptr || found->empty() || found->last > collectable_lsn()) return {};
  if (std::ranges::count(collections_, found->first, &Collection::first) > 0) return {};
  return Stretch{found->first,
                 found->last,
                 found->from,
                 found->to,
                 found->bytes,
                 found->results,
                 repairer_.has_damaged_batch(found->first)};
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
  BATON_CHECK(!options_.is_held());
  std::sort(live.begin(), live.end());
  live.erase(std::unique(live.begin(), live.end()), live.end());
  collections_.push_back(
      {stretch.first, std::move(live), std::move(live_results), std::move(done)});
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
  if (!reclaimer_) return;
  const ShardId shard = options_.shard;
  const Lsn end = stretch.last.next();
  const std::optional<Lsn> in_segments = store_.segments().first_lsn(shard.value());
  if (!stretch.collected && (!in_segments || stretch.first < *in_segments)) {
    reclaimer_->add(batch_key(shard.value(), stretch.first), batch_key(shard.value(), end),
                    stretch.bytes);
  }
  if (outcome.task_bytes_deleted >= kSurvivorBytesReclaimed) {
    reclaimer_->add(survivor_key(shard, stretch.from), survivor_key(shard, stretch.to),
                    outcome.task_bytes_deleted);
  }
  if (outcome.result_bytes_deleted >= kSurvivorBytesReclaimed) {
    reclaimer_->add(result_survivors_from(shard, stretch.first), result_survivors_from(shard, end),
                    outcome.result_bytes_deleted);
  }
}

// Reclaims batches [first, last], which an earlier process collected. The range may span many
// merged stretches, so split it into short compactions and skip the parts that are already empty.
void PayloadLog::reclaim_rest(Lsn first, Lsn last) {
  const std::uint32_t log = options_.shard.value();
  std::string from = batch_key(log, first);
  std::string to = batch_key(log, last.next());
  const std::uint64_t bytes = store_.table_bytes(from, to);
  if (bytes == 0) return;
  if (bytes <= Reclaimer::kBytes || first == last) {
    return reclaimer_->add(std::move(from), std::move(to), bytes);
  }
  const Lsn middle(first.value() + (last.value() - first.value()) / 2);
  reclaim_rest(first, middle);
  reclaim_rest(middle.next(), last);
}

void PayloadLog::finish_collection(const Collection& collection,
                                   const Result<Collector::Outcome>& outcome) {
  if (outcome.ok()) {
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
  collection.done(outcome.status());
}

}  // namespace baton::manager
