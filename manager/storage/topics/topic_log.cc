#include "manager/storage/topics/topic_log.h"

#include <algorithm>
#include <utility>

namespace baton::manager {
namespace {

constexpr std::size_t kRangeBytes = std::size_t{512} << 10;

// `to` is the best answer so far. What lies between `limit` and it is collected or damaged,
// and what lies between the middle and `probe` is collected.
void search_time(PayloadLog& log, Offset from, Offset limit, TimedOffset to, WallTime time,
                 std::function<void(Result<TimedOffset>)> done, Offset probe = {}) {
  const Offset middle(from.value() + (limit.value() - from.value()) / 2);
  read_events(log, std::max(middle, probe), limit, 1,
              [=, &log, done = std::move(done)](const Result<EventRange>& read) {
                if (from >= limit) return done(to);
                if (!read.ok()) return done(read.status());
                // It is collected, also if only by other copies. That says nothing about the next.
                if (read.value().events.empty() && read.value().damaged.empty() &&
                    read.value().next < limit)
                  return search_time(log, from, limit, to, time, done, read.value().next);
                if (read.value().events.empty()) {
                  // One that cannot be read counts as young, so that retention keeps it.
                  const Offset found =
                      read.value().damaged.empty() ? to.offset : read.value().damaged.front();
                  return search_time(log, from, middle, {found, to.time}, time, done);
                }
                const StoredEvent& event = read.value().events.front();
                event.time() < time
                    ? search_time(log, event.offset.next(), limit, to, time, done)
                    : search_time(log, from, middle, {event.offset, event.time()}, time, done);
              });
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

void read_events(PayloadLog& log, Offset from, Offset to, std::size_t count,
                 std::function<void(Result<EventRange>)> done) {
  const std::vector<Offset> offsets = kept_offsets(log, from, to, count);
  const Offset next = offsets.size() < count ? to : offsets.back().next();
  log.read_tasks(offsets, kRangeBytes,
                 [offsets, next, done = std::move(done)](LogStore::Tasks read) {
                   EventRange range{.events = {}, .damaged = {}, .next = next};
                   range.events.reserve(read.size());
                   for (std::size_t i = 0; i < read.size(); ++i) {
                     if (read[i].ok()) {
                       range.events.push_back({offsets[i], std::move(read[i]).value()});
                       continue;
                     }
                     const Status status = read[i].status();
                     if (status.code() == ErrorCode::kNotFound)
                       continue;  // It was collected meanwhile.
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

void find_time(PayloadLog& log, Offset from, Offset to, WallTime time,
               std::function<void(Result<TimedOffset>)> done) {
  search_time(log, from, to, {to}, time, std::move(done));
}

}  // namespace baton::manager
