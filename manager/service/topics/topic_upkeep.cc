#include "manager/service/topics/topic_upkeep.h"

#include <algorithm>
#include <limits>
#include <string>
#include <type_traits>
#include <utility>

#include "common/base/topic_rules.h"

namespace baton::manager {
namespace {

constexpr Duration kUpkeepPause = std::chrono::seconds(1);
// The more entities a step has, the more of them share a sync, or a block of the index.
constexpr std::size_t kStepBytes = std::size_t{2} << 20;
constexpr std::size_t kDigestEntitiesMax = 4'000'000;
constexpr Duration kBusyAfterIndexing = std::chrono::seconds(1);
constexpr std::size_t kAllOffsets = std::numeric_limits<std::size_t>::max();
// While events stream in, a topic that has too much garbage is swept this often.
constexpr Duration kSweepWhileBusyEvery = std::chrono::seconds(20);
// A sweep that has lacked room is repeated this often.
constexpr Duration kSweepForRoomEvery = std::chrono::seconds(20);
constexpr std::size_t kIndexedMeanwhileMax = 16'384;

std::uint64_t weight_of(const StoredEvent& event) {
  return EntitySizes::weight(event.entity(), event.subject(), event.payload().size());
}

}  // namespace

TopicUpkeep::TopicUpkeep(const TopicContext& shared, PayloadLog& log, EntityIndex& index)
    : shared_(shared), log_(log), index_(index) {
  log_.set_swept_to(index_.swept_to());
  log_.set_sweep_bound(index_.sweep_bound());
}

template <class Step>
auto TopicUpkeep::unless_failed(bool& busy, Step step) {
  busy = true;
  return [this, &busy, step = std::move(step),
          watch = JobGate::Watch(gate_)](const auto& outcome) mutable {
    if (!watch.open()) return;
    busy = false;
    if constexpr (std::is_invocable_v<Step&>) {
      outcome.ok() ? step() : pause(outcome);
    } else {
      outcome.ok() ? step(outcome.value()) : pause(outcome.status());
    }
  };
}

void TopicUpkeep::pause(const Status& why) {
  shared_.context.logger.warn(
      "topic is not collected now",
      {kv("shard", log_.shard()), kv("status", why),
       kv("hint", "old events stay on disk; if this repeats, check the disk")});
  not_before_ = shared_.now() + kUpkeepPause;
  sweeps_ = false;
  on_index_error(why);
}

void TopicUpkeep::on_index_error(const Status& status) {
  // An addition under way would record that it follows what is indexed. The error will come again.
  if (status.code() != ErrorCode::kDataLoss || indexing_ || !index_.rebuild()) return;
  sweeps_ = false;
  shared_.context.logger.error("index of a topic is built again",
                               {kv("shard", log_.shard()), kv("reason", status),
                                kv("hint", "this needs no repair, but check the disk")});
}

void TopicUpkeep::go_on() {
  if (!sweeps_) sweep_.digest.reset();
  const LogStore::StretchNews news = log_.take_stretch_news();
  to_look_at_.insert(news.closed.begin(), news.closed.end());
  to_look_at_.insert(news.urgent.begin(), news.urgent.end());
  index_next();
  collect_next();
}

void TopicUpkeep::index_next() {
  const Offset from = index_.indexed_to();
  const Offset end = log_.stretches().end_offset();
  if (!compact_ || indexing_ || from >= end || shared_.now() < not_before_) return;
  busy_until_ = shared_.now() + kBusyAfterIndexing;
  read_events(log_, from, end, kPageEventsMax,
              unless_failed(indexing_,
                            [this](const EventRange& range) {
                              note_indexed(range);
                              index_.add(range, unless_failed(indexing_, [this] { go_on(); }));
                            }),
              kStepBytes);
}

void TopicUpkeep::note_indexed(const EventRange& range) {
  for (const StoredEvent& event : range.events) {
    if (!sweeps_) {
      sizes_.add_new(event.entity(), weight_of(event));
    } else if (indexed_meanwhile_.size() < kIndexedMeanwhileMax) {
      indexed_meanwhile_.emplace_back(event.entity(), weight_of(event));
    } else {
      has_missed_events_ = true;
    }
  }
}

bool TopicUpkeep::awaits_open_events() const {
  const std::uint64_t events = log_.next_offset().value() - log_.stretches().end_offset().value();
  return compact_ && events > 0 && sizes_.may_be_bloated(events);
}

// ---- collecting ----

void TopicUpkeep::collect_next() {
  if (collecting_ || shared_.now() < not_before_ || shared_.context.holds_for_backup()) return;
  if (sweeps_) return sweep_next();
  if (const std::optional<Stretch> dropped = next_dropped()) {
    if (compact_) sizes_.drop(log_.disk_bytes(*dropped));
    return collect(*dropped, {}, [this] { collect_next(); });
  }
  for (auto first = to_look_at_.begin(); first != to_look_at_.end();) {
    const std::optional<Stretch> stretch = log_.closed_stretch(*first);
    if (stretch && stretch->has_damaged_batch && !has_room_for(*stretch, stretch->bytes)) {
      ++first;
      continue;
    }
    first = to_look_at_.erase(first);
    if (stretch &&
        (stretch->has_damaged_batch || (stretch->from == stretch->to && stretch->bytes > 0)))
      return collect(*stretch, kept_offsets(log_, stretch->from, stretch->to, kAllOffsets),
                     [this] { collect_next(); });
  }
  if (must_store_bound()) return store_bound();
  if (is_sweep_due()) begin_sweep();
}

std::optional<Stretch> TopicUpkeep::next_dropped() const {
  const Offset first = bounds_of(log_).first;
  for (const StretchRecord& record : log_.stretches().all()) {
    if (record.to > first) break;
    std::optional<Stretch> stretch = log_.closed_stretch(record.first);
    if (stretch && (!record.collected || !record.survivors.empty() ||
                    needed_bounds(*stretch) != record.results))
      return stretch;
  }
  return std::nullopt;
}

std::vector<ResultRecordId> TopicUpkeep::needed_bounds(const Stretch& stretch) const {
  const ResultRecordId& newest = log_.newest_result();
  if (newest.lsn < stretch.first || newest.lsn > stretch.last) return {};
  return {newest};
}

// Survivors are written before their stretch is freed, and a write that finds no room stops the manager.
bool TopicUpkeep::has_room_for(const Stretch& stretch, std::uint64_t kept_bytes) const {
  // A survivor takes more than its weight, and a stretch that is already collected needs no copy.
  const std::uint64_t copied = stretch.bytes == 0 ? 0 : 2 * kept_bytes;
  return copied == 0 || shared_.logs.store().room_to_write(copied) <= shared_.logs.disk().free;
}

void TopicUpkeep::collect(const Stretch& stretch, std::vector<Offset> kept, Closure then) {
  log_.collect(stretch, std::move(kept), needed_bounds(stretch),
               unless_failed(collecting_, [this, then = std::move(then)] {
                 ++shared_.context.metrics.stretches_collected;
                 then();
               }));
}

// ---- sweeping ----

// After a start, the log does not know yet that a bound in its tail is committed.
Offset TopicUpkeep::committed_bound() const {
  return std::max(bounds_of(log_).tombstones_from, index_.sweep_bound());
}

bool TopicUpkeep::must_store_bound() const {
  if (index_.sweep_bound()) return index_.sweep_bound() < committed_bound();
  return compact_ && knows_all_bounds_ && shared_.link.level() >= FeatureLevel::k8;
}

// A sweep after a start needs the stretches below the bound, so their records must be durable first.
void TopicUpkeep::store_bound() {
  const Offset bound = committed_bound();
  if (bound > Offset(1)) {
    const StretchRecord* last = log_.stretches().find(Offset(bound.value() - 1));
    if (last == nullptr || !(last->empty() || log_.closed_stretch(last->first))) return;
  }
  index_.set_sweep_bound(bound, unless_failed(collecting_, [this] {
                           log_.set_sweep_bound(index_.sweep_bound());
                           collect_next();
                         }));
}

// A sweep reads all that is kept. Waiting for half as many new events makes that a constant for each.
// While events stream in, it waits for twice as many, since it would copy values that are soon replaced.
// Few events can replace many bytes, so a sweep is also due once half of the disk may be garbage.
bool TopicUpkeep::is_sweep_due() const {
  const Offset indexed_to = index_.indexed_to();
  const Offset tombstones_from = committed_bound();
  if (!compact_ || indexed_to < tombstones_from || indexed_to < swept_end_) return false;
  if (lacked_room_) return shared_.now() - swept_at_ >= kSweepForRoomEvery;
  const std::uint64_t fresh = indexed_to.value() - swept_end_.value();
  const bool is_busy = shared_.now() < busy_until_;
  const bool is_bloated = (has_missed_events_ || sizes_.may_be_bloated()) &&
                          (!is_busy || shared_.now() - swept_at_ >= kSweepWhileBusyEvery);
  const bool has_enough = is_bloated || (is_busy ? fresh >= 2 * live_ : 2 * fresh >= live_);
  return index_.swept_to() < tombstones_from ||
         (fresh > 0 && (has_enough || shared_.now() - swept_at_ >= shared_.tombstone_step()));
}

void TopicUpkeep::begin_sweep() {
  sweep_ = {committed_bound(), index_.indexed_to(),
            EntitySizes(shared_.logs.log_options().stretch_bytes)};
  indexed_meanwhile_.clear();
  has_missed_events_ = false;
  sweeps_ = true;
  if (live_ > kDigestEntitiesMax) return sweep_next();
  collecting_ = true;
  index_.read_digest(kDigestEntitiesMax,
                     [this, watch = JobGate::Watch(gate_)](EntityIndex::Digest digest) {
                       if (!watch.open()) return;
                       collecting_ = false;
                       sweep_.digest = std::move(digest);
                       sweep_next();
                     });
}

void TopicUpkeep::sweep_next() {
  if (!sweeps_ || shared_.context.holds_for_backup()) return;
  const StretchRecord* record = log_.stretches().find(sweep_.stretch);
  while (record != nullptr && record->empty())
    record = log_.stretches().find(sweep_.stretch = record->last.next());
  if (record == nullptr || record->to > sweep_.indexed_to) return end_sweep();
  const std::optional<Stretch> stretch = log_.closed_stretch(record->first);
  if (!stretch) return;  // Its record is not durable yet.
  sweep_.next = std::max(sweep_.next, stretch->from);
  if (sweep_.next == stretch->to) return end_stretch(*stretch);
  const auto on_read = [this](const EventRange& range) { find_newest(range); };
  read_events(log_, sweep_.next, stretch->to, kPageEventsMax, unless_failed(collecting_, on_read),
              kStepBytes);
}

void TopicUpkeep::find_newest(const EventRange& range) {
  if (sweep_.digest) {
    std::vector<Newest> newest;
    newest.reserve(range.events.size());
    for (const StoredEvent& event : range.events)
      newest.push_back({sweep_.digest->newest(event.entity(), event.offset)});
    if (sweeps_) sift(range, newest);
    return sweep_next();
  }
  std::vector<std::string> entities;
  entities.reserve(range.events.size());
  for (const StoredEvent& event : range.events) entities.push_back(event.entity());
  index_.find(std::move(entities),
              unless_failed(collecting_, [this, range](const std::vector<Newest>& newest) {
                if (sweeps_) sift(range, newest);
                sweep_next();
              }));
}

void TopicUpkeep::sift(const EventRange& range, const std::vector<Newest>& newest) {
  sweep_.next = range.next;
  sweep_.kept.insert(sweep_.kept.end(), range.damaged.begin(), range.damaged.end());
  for (std::size_t i = 0; i < range.events.size(); ++i) {
    const StoredEvent& event = range.events[i];
    sweep_.held_bytes += weight_of(event);
    if (newest[i].offset > event.offset) continue;
    if (newest[i].offset < event.offset) {
      on_index_error({ErrorCode::kDataLoss, "it lacks an event"});
    } else if (event.deleted() && event.offset < sweep_.tombstones_from) {
      sweep_.expired.push_back({event.offset, event.record.detached()});
      continue;
    } else if (event.deleted()) {
      const Offset from = log_.stretches().find(event.offset)->from;
      if (!sweep_.tombstones.empty() && sweep_.tombstones.back().offset >= from)
        sweep_.tombstones.pop_back();
      sweep_.tombstones.push_back({event.offset, event.time()});
    }
    sweep_.kept.push_back(event.offset);
    sweep_.kept_bytes += weight_of(event);
    sweep_.sizes.add_kept(event.entity(), weight_of(event));
  }
}

void TopicUpkeep::end_stretch(const Stretch& stretch) {
  std::vector<Offset> kept = std::exchange(sweep_.kept, {});
  const std::size_t held = kept_offsets(log_, stretch.from, stretch.to, kAllOffsets).size();
  const std::uint64_t held_bytes = std::exchange(sweep_.held_bytes, 0);
  const std::uint64_t kept_bytes = std::exchange(sweep_.kept_bytes, 0);
  const std::uint64_t garbage = held_bytes - kept_bytes;
  const bool is_collected = stretch.bytes == 0;
  const bool must_be_clean =
      stretch.from < sweep_.tombstones_from && index_.swept_to() < sweep_.tombstones_from;
  bool is_worth = is_collected ? kept.size() < held || needed_bounds(stretch) != stretch.results
                               : kept.empty() || (kept.size() < held &&
                                                  (must_be_clean || 3 * garbage >= held_bytes));
  if (is_worth && !has_room_for(stretch, kept_bytes)) {
    is_worth = false;
    sweep_.lacked_room = true;
    // The stretch keeps its old values, so the tombstones that follow must stay too.
    sweep_.tombstones_from = std::min(sweep_.tombstones_from, index_.swept_to());
  }
  if (!is_worth) sweep_.sizes.add_garbage(garbage);
  sweep_.live += kept.size();
  sweep_.stretch = stretch.last.next();
  std::vector<StoredEvent> expired = std::exchange(sweep_.expired, {});
  if (!is_worth) return sweep_next();
  // In the other order, a crash would leave events that the index lacks.
  collect(stretch, std::move(kept), [this, expired = std::move(expired)] {
    if (expired.empty()) return sweep_next();
    index_.forget(expired, unless_failed(collecting_, [this] { sweep_next(); }));
  });
}

void TopicUpkeep::end_sweep() {
  sweeps_ = false;
  swept_end_ = sweep_.indexed_to;
  live_ = sweep_.live;
  lacked_room_ = sweep_.lacked_room;
  swept_at_ = shared_.now();
  sizes_ = std::exchange(sweep_.sizes, EntitySizes(0));
  for (const auto& [entity, weight] : std::exchange(indexed_meanwhile_, {}))
    sizes_.add_new(entity, weight);
  tombstones_ = std::move(sweep_.tombstones);
  if (index_.swept_to() >= sweep_.tombstones_from) return;
  index_.set_swept_to(sweep_.tombstones_from,
                      unless_failed(collecting_, [this] { log_.set_swept_to(index_.swept_to()); }));
}

}  // namespace baton::manager
