#include "manager/storage/topics/topic_log.h"

#include <algorithm>
#include <ranges>
#include <utility>

namespace baton::manager {
namespace {

// A bisection by time. An event from the future says nothing about where the time lies. The first
// pass takes such events for old. If the event before its answer is one of them, a second pass takes
// them for young, so that nothing before them is missed.
struct TimeSearch {
  Offset from;
  Offset limit;
  TimedOffset best;  // What lies between `limit` and it is collected or damaged.
  WallTime time;
  WallTime now;
  std::function<void(Result<TimedOffset>)> done;
  Offset old_below = from;  // behind the last event that is known to be old
  bool future_is_old = true;
};

// What lies between the middle and `probe` is collected.
void search_time(PayloadLog& log, TimeSearch search, Offset probe = {}) {
  if (search.from >= search.limit && search.from != search.old_below) {
    search.from = search.old_below;
    search.future_is_old = false;
  }
  const Offset limit = search.limit;
  const Offset middle(search.from.value() + (limit.value() - search.from.value()) / 2);
  const auto go_on = [&log, middle,
                      search = std::move(search)](const Result<EventRange>& read) mutable {
    if (search.from >= search.limit) return search.done(search.best);
    if (!read.ok()) return search.done(read.status());
    const EventRange& range = read.value();
    // It is collected, also if only by other copies. That says nothing about the next.
    if (range.events.empty() && range.damaged.empty() && range.next < search.limit)
      return search_time(log, std::move(search), range.next);
    if (range.events.empty()) {
      // One that cannot be read counts as young, so that retention keeps it.
      if (!range.damaged.empty()) search.best.offset = range.damaged.front();
      search.limit = middle;
    } else if (const StoredEvent& event = range.events.front(); event.time() < search.time) {
      search.from = search.old_below = event.offset.next();
    } else if (search.future_is_old && is_from_future(event.time(), search.now)) {
      search.from = event.offset.next();
    } else {
      search.limit = middle;
      search.best = {event.offset, event.time()};
    }
    search_time(log, std::move(search));
  };
  read_events(log, std::max(middle, probe), limit, 1, go_on);
}

}  // namespace

TopicBounds bounds_of(const PayloadLog& log) {
  const ResultRecordId& id = log.newest_result();
  return id.lsn ? TopicBounds{id.task.offset(), Offset(id.token.value())} : TopicBounds();
}

ResultRecord record_of(ShardId shard, const TopicBounds& bounds) {
  return {TaskId(shard, bounds.first),
          Token(bounds.tombstones_from.value()),
          RecordKind::kTopicBounds,
          {}};
}

TaskOptions event_options(const std::string& subject, const std::string& entity, bool deleted,
                          WallTime time) {
  return {.not_before = time, .order_key = entity, .type = subject, .name = deleted ? "-" : ""};
}

std::vector<Offset> kept_offsets(const PayloadLog& log, Offset from, Offset to, std::size_t count) {
  std::vector<Offset> kept;
  const auto add = [&](Offset begin, Offset end) {
    for (Offset at = std::max(from, begin); at < std::min(to, end) && kept.size() < count;
         at = at.next())
      kept.push_back(at);
  };
  const StretchTable& table = log.stretches();
  const StretchRecord* start = table.find(from);
  for (const StretchRecord& stretch :
       table.from(start != nullptr ? start->first : table.end_lsn())) {
    if (stretch.from >= to || kept.size() >= count) return kept;
    if (!stretch.collected) add(stretch.from, stretch.to);
    for (const OffsetRun& run : stretch.survivors)
      add(run.first, Offset(run.first.value() + run.count));
  }
  add(table.end_offset(), to);
  return kept;
}

Offset start_of_last(const PayloadLog& log, std::uint64_t count) {
  Offset start;
  const auto take = [&](Offset begin, Offset end) {
    const std::uint64_t taken = std::min(count, end.value() - begin.value());
    if (taken > 0) start = Offset(end.value() - taken);
    count -= taken;
  };
  take(log.stretches().end_offset(), log.next_offset());
  for (const StretchRecord& stretch : log.stretches().all() | std::views::reverse) {
    if (count == 0) break;
    if (!stretch.collected) take(stretch.from, stretch.to);
    for (const OffsetRun& run : stretch.survivors | std::views::reverse)
      take(run.first, Offset(run.first.value() + run.count));
  }
  return count == 0 ? start : Offset();
}

void read_events(PayloadLog& log, Offset from, Offset to, std::size_t count,
                 std::function<void(Result<EventRange>)> done, std::size_t bytes) {
  const std::vector<Offset> offsets = kept_offsets(log, from, to, count);
  const Offset next = offsets.size() < count ? to : offsets.back().next();
  log.read_tasks(offsets, bytes, [offsets, next, done = std::move(done)](LogStore::Tasks read) {
    EventRange range{.events = {}, .damaged = {}, .next = next};
    range.events.reserve(read.size());
    for (std::size_t i = 0; i < read.size(); ++i) {
      if (read[i].ok()) {
        range.events.push_back({offsets[i], std::move(read[i]).value()});
        continue;
      }
      const Status status = read[i].status();
      if (status.code() == ErrorCode::kNotFound) continue;  // It was collected meanwhile.
      if (status.code() == ErrorCode::kDataLoss) {
        range.damaged.push_back(offsets[i]);
        continue;
      }
      if (i == 0) return done(status);
      range.next = offsets[i];
      break;
    }
    done(std::move(range));
  });
}

void find_time(PayloadLog& log, Offset from, Offset to, WallTime time, WallTime now,
               std::function<void(Result<TimedOffset>)> done) {
  search_time(log, {from, to, {to}, time, now, std::move(done)});
}

}  // namespace baton::manager
