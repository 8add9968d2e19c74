#include "manager/service/topics/retention.h"

#include <algorithm>
#include <ranges>

#include "common/base/hashes/content_hash.h"

namespace baton::manager {
namespace {

// Each step is an entry, and so a sync on every copy.
constexpr Millis kRetentionStepMin = std::chrono::seconds(1);
constexpr Millis kRetentionStepMax = std::chrono::minutes(1);
// A limit of so many stretches is kept by whole ones.
constexpr std::uint64_t kManyStretches = 16;
// The idle topics of a manager share this many events in their open stretches.
constexpr std::uint64_t kIdleOpenEventsMax = 65'536;
constexpr Duration kTopicIdleAfter = std::chrono::seconds(20);

}  // namespace

void Retention::go_on(const v1::TopicSettings& settings) {
  if (busy_ > 0 || shared_.now() < next_at_ || shared_.context.holds_for_backup()) return;
  next_at_ = shared_.now() + kRetentionStepMin;
  const PayloadLog& log = copy_.log();
  // Only a closed stretch is collected or swept.
  const bool has_open_events = log.stretches().end_offset() < log.next_offset();
  if (!has_open_events) close_at_ = shared_.now() + shared_.tombstone_step();
  if (has_open_events && (settings.compact() ? shared_.now() >= close_at_
                                             : bounds_of(log).first == log.next_offset())) {
    close_at_ = shared_.now() + shared_.tombstone_step();
    copy_.close_stretch();
  }
  // An event replaces the previous one of its entity only once its stretch is closed.
  if (!upkeep_.awaits_open_events()) {
    close_for_garbage_at_ = shared_.now() + kTopicIdleAfter;
  } else if (shared_.now() >= close_for_garbage_at_) {
    close_for_garbage_at_ = shared_.now() + kTopicIdleAfter;
    copy_.close_stretch();
  }
  close_stretch_if_idle();
  if (settings.keep_bytes() > 0) keep_bytes(settings.keep_bytes());
  const std::optional<WallTime> now = shared_.members.calendar_low();
  if (now && settings.keep_age_ms() > 0) keep_age(Millis(settings.keep_age_ms()), *now);
  if (now && settings.compact()) expire_tombstones(*now);
}

// Each event of the open stretch takes memory: for deduplication at every copy, and for its entity at
// the leader. Closing the stretch moves both to the disk.
void Retention::close_stretch_if_idle() {
  const PayloadLog& log = copy_.log();
  if (end_ != log.next_offset()) idle_at_ = shared_.now() + kTopicIdleAfter;
  end_ = log.next_offset();
  const std::uint64_t events = end_.value() - log.stretches().end_offset().value();
  if (shared_.now() >= idle_at_ && events * shared_.logs.all().size() > kIdleOpenEventsMax)
    copy_.close_stretch();
}

void Retention::keep_age(Millis age, WallTime now) {
  const Offset first = bounds_of(copy_.log()).first;
  const Offset end = copy_.log().next_offset();
  const WallTime cut{now.ms - age.count()};
  const Millis step = std::min(age / 100, kRetentionStepMax);
  const bool is_young = oldest_.time >= cut && !is_from_future(oldest_.time, now);
  if (first == end || is_young || shared_.now() < age_at_ + step) return;
  age_at_ = shared_.now();
  ++busy_;
  find_time(copy_.log(), first, end, cut, now,
            [this, watch = JobGate::Watch(gate_)](const Result<TimedOffset>& found) {
              if (!watch.open()) return;
              --busy_;
              if (!found.ok() || !copy_.led_term()) return;
              oldest_ = found.value();
              raise({.first = oldest_.offset});
            });
}

void Retention::keep_bytes(std::uint64_t bytes) {
  const PayloadLog& log = copy_.log();
  const std::pair seen(log.next_offset(), bytes);
  if (std::exchange(weighed_, seen) == seen) return;
  std::uint64_t left = bytes;
  // Returns true if the limit is reached within this stretch.
  const auto ends_in = [&](Offset from, Offset to, std::uint64_t size) {
    if (from == to) return false;
    if (size < left) return left -= size, false;
    if (size <= bytes / kManyStretches) {
      raise({.first = from});
    } else {
      cut_within(from, to, static_cast<double>(left) / static_cast<double>(size));
    }
    return true;
  };
  const Offset first = bounds_of(log).first;
  if (ends_in(log.stretches().end_offset(), log.next_offset(), log.open_stretch().bytes())) return;
  for (const StretchRecord& stretch : log.stretches().all() | std::views::reverse) {
    if (stretch.to <= first || ends_in(stretch.from, stretch.to, stretch.bytes)) return;
  }
}

// The events share the bytes of their stretch by their sizes.
void Retention::cut_within(Offset from, Offset to, double share_kept) {
  ++busy_;
  copy_.log().scan(
      from, to.value() - from.value(),
      [=, this, watch = JobGate::Watch(gate_)](const Result<std::vector<StoredRun>>& runs) {
        if (!watch.open()) return;
        --busy_;
        std::vector<std::uint64_t> before{0};  // the weight of the events before each
        for (const StoredRun& run : runs.ok() ? runs.value() : std::vector<StoredRun>()) {
          for (const std::uint64_t hash : run.content_hash)
            before.push_back(before.back() + RecordHeader::kBytes + content_bytes(hash));
        }
        // Of a stretch that cannot be read whole, all is kept.
        before.resize(before.size() > to.value() - from.value() ? to.value() - from.value() + 1
                                                                : 1);
        const auto excess =
            static_cast<std::uint64_t>(static_cast<double>(before.back()) * (1 - share_kept));
        const auto dropped = std::ranges::upper_bound(before, excess) - before.begin() - 1;
        raise({.first = Offset(from.value() + static_cast<std::uint64_t>(dropped))});
      });
}

// A copy that catches up meanwhile would have to begin again (catch_up.h).
void Retention::expire_tombstones(WallTime now) {
  const RaftGroup& group = copy_.group();
  const auto catches_up = [&group](const Member& member) {
    const MemberState state = group.leadership().state_of(member.id);
    return state == MemberState::kBehind || state == MemberState::kDoubtful;
  };
  if (shared_.now() < expire_at_ || std::ranges::any_of(group.configuration().members, catches_up))
    return;
  Offset from{1};
  for (const TimedOffset& tombstone : upkeep_.tombstones()) {
    if (is_from_future(tombstone.time, now)) continue;  // It goes with the next that expires.
    if (tombstone.time.ms > now.ms - shared_.tombstone_life.count()) break;
    from = tombstone.offset.next();
  }
  if (from <= bounds_of(copy_.log()).tombstones_from) return;
  expire_at_ = shared_.now() + shared_.tombstone_step();
  raise({.tombstones_from = from});
}

void Retention::raise(TopicBounds wanted) {
  const TopicBounds known = bounds_of(copy_.log());
  appended_ = {
      std::max({known.first, appended_.first, wanted.first}),
      std::max({known.tombstones_from, appended_.tombstones_from, wanted.tombstones_from})};
  if (appended_ == known || !copy_.led_term()) return;
  ++busy_;
  copy_.append_result(record_of(copy_.shard(), appended_));
  copy_.when_committed([this, watch = JobGate::Watch(gate_)](const Status&) {
    if (watch.open()) --busy_;
  });
}

}  // namespace baton::manager
