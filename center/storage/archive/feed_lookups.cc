#include "center/storage/archive/feed_lookups.h"

#include <algorithm>
#include <deque>
#include <iterator>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "center/storage/archive/task_history.h"

namespace baton::center {
namespace {

// A job stops once it has read this much, which is a little less than SegmentReader's buffer.
constexpr std::uint64_t kFeedJobBytes = std::uint64_t{192} << 10;
constexpr std::uint64_t kMarkEveryBytes = std::uint64_t{32} << 10;
// The same two limits in transitions, because a few bytes of runs can hold many.
constexpr std::size_t kFeedJobTransitions = 8192;
constexpr std::size_t kMarkEveryTransitions = 1024;
constexpr std::size_t kMapBytesMax = std::size_t{8} << 20;  // Not counting the map in use.
// A lookup backwards returns this many whole intervals between marks, which are about one job.
constexpr std::ptrdiff_t kMarksBack = 4;
// For one task, it passes at most this many segments and returns at most this many records.
constexpr std::size_t kSegmentsBack = 64;
constexpr std::size_t kRecordsBack = 64;

WallTime time_of_record(const ArchivedEntry& record) {
  return record.facts ? record.facts->time : record.times.calendar;
}

bool is_misdated(WallTime time, const FeedLookups::Wanted& wanted) {
  return wanted.now != WallTime() && is_from_future(time, wanted.now);
}

// Counts segments from the oldest on. Those between the two counts begin with a misdated entry.
struct OlderSegments {
  std::size_t surely = 0;
  std::size_t at_most = 0;
};

// Returns how many segments begin before `since`.
Result<OlderSegments> count_older(leveldb::Env& env, const std::vector<SegmentInfo>& segments,
                                  const FeedLookups::Wanted& wanted) {
  OlderSegments older;
  for (std::size_t high = segments.size(); older.at_most < high;) {
    const std::size_t middle = (older.at_most + high) / 2;
    // The nearest segment with a usable time stands in for the middle one.
    std::size_t probe = middle + 1;
    std::optional<WallTime> time;
    while (!time && probe > older.at_most) {
      const SegmentInfo& segment = segments[--probe];
      BATON_ASSIGN_OR_RETURN(const auto file, open_segment_file(env, segment.path));
      BATON_ASSIGN_OR_RETURN(const ArchivedEntry first,
                             read_archived_entry(*file, segment, kSegmentHeaderBytes));
      if (!is_misdated(time_of_record(first), wanted)) time = time_of_record(first);
    }
    if (time && *time >= wanted.since) {
      high = probe;
    } else {
      older = {time ? probe + 1 : older.surely, middle + 1};
    }
  }
  return older;
}

// Returns true only if the index proves that the segment does not mention the task.
bool lacks_task(leveldb::Env& env, const SegmentInfo& segment, const std::string& index_path,
                TaskId task) {
  const Result<SegmentIndex> index = SegmentIndex::open(env, index_path, segment);
  if (!index.ok()) return false;
  const Result<std::vector<std::uint32_t>> places = index.value().find_task(task);
  return places.ok() && places.value().empty();
}

// Returns how many of the records at the sorted `places` are entry `last` or earlier.
Result<std::size_t> count_up_to(const leveldb::RandomAccessFile& file, const SegmentInfo& segment,
                                const std::vector<std::uint32_t>& places, Lsn last) {
  std::size_t low = 0;
  for (std::size_t high = places.size(); low < high;) {
    const std::size_t middle = (low + high) / 2;
    BATON_ASSIGN_OR_RETURN(const ArchivedEntry record,
                           read_archived_entry(file, segment, places[middle]));
    if (record.index <= last) {
      low = middle + 1;
    } else {
      high = middle;
    }
  }
  return low;
}

// Only the sessions in the task's own transitions get their names, since each costs a read.
Result<FeedEntry> read_entry_of_task(const leveldb::RandomAccessFile& file,
                                     const SegmentInfo& segment, std::uint32_t place, TaskId task,
                                     const FindSession& find_session) {
  BATON_ASSIGN_OR_RETURN(const ArchivedEntry record, read_archived_entry(file, segment, place));
  FeedEntry entry(record.index, record.entry, record.times.calendar, record.transitions,
                  record.facts, [](const SessionId& id) { return SessionName{id, {}, {}}; });
  for (const Transition& transition : record.transitions) {
    if (!transition.session || !concerns(transition, task)) continue;
    BATON_ASSIGN_OR_RETURN(SessionName name, find_session_name(file, segment, transition.session,
                                                               record, find_session));
    entry.names[transition.session] = std::move(name);
  }
  return entry;
}

}  // namespace

// Seek points and session names for the part of a segment that has been read so far.
struct FeedLookups::SegmentMap {
  struct Mark {
    SegmentReader::Place place;
    WallTime latest;  // The latest time of any earlier entry.
  };

  explicit SegmentMap(const SegmentInfo& segment)
      : first(segment.first), marks{{{segment.first, kSegmentHeaderBytes, segment.before}, {}}} {}

  void learn(const ArchivedEntry& record, const SegmentReader::Place& behind) {
    if (record.index <= last) return;
    last = record.index;
    latest = std::max(latest, time_of_record(record));
    for (const SessionName& name : record.names) {
      names.emplace(std::pair(name.session, record.index), name);
      bytes += 2 * sizeof(name) + name.consumer.size() + name.manager.size();
    }
    unmarked += record.transitions.size();
    if (behind.byte - marks.back().place.byte < kMarkEveryBytes && unmarked < kMarkEveryTransitions)
      return;
    unmarked = 0;
    marks.push_back({behind, latest});
    bytes += sizeof(Mark);
  }

  // Returns the last mark that skips no wanted entry.
  [[nodiscard]] SegmentReader::Place place_for(const Wanted& wanted) const {
    const auto too_far =
        std::partition_point(marks.begin() + 1, marks.end(), [&](const Mark& mark) {
          return mark.place.index <= wanted.from || mark.latest < wanted.since;
        });
    return std::prev(too_far)->place;
  }

  // Returns a mark some way before the entry.
  [[nodiscard]] SegmentReader::Place place_before(Lsn index) const {
    const auto too_far =
        std::partition_point(marks.begin() + 1, marks.end(),
                             [&](const Mark& mark) { return mark.place.index <= index; });
    return (too_far - std::min(too_far - marks.begin(), kMarksBack + 1))->place;
  }

  [[nodiscard]] SessionName name_at(const SessionId& session, Lsn index) const {
    const auto behind = names.upper_bound({session, index});
    const bool named = behind != names.begin() && std::prev(behind)->first.first == session;
    return named ? std::prev(behind)->second : SessionName{session, {}, {}};
  }

  Lsn first;
  Lsn last;
  WallTime latest;
  std::vector<Mark> marks;
  std::size_t unmarked = 0;  // Transitions since the last mark.
  std::map<std::pair<SessionId, Lsn>, SessionName> names;
  std::size_t bytes = sizeof(SegmentMap) + sizeof(Mark);
};

struct FeedLookups::Lookup {
  Wanted wanted;  // `from` advances past entries older than `since`.
  // Forwards, the archive's head at the time of the request: the search stops there. Backwards, the
  // newest entry that is still to be searched.
  Lsn until;
  Done done;
  bool backwards = false;
  std::size_t segments_passed = 0;
  bool has_failed_once = false;
  std::pair<Lsn, Lsn> misdated{};  // Whole segments in [first, second) need not be read.
  Found found{};
  Status status{};  // The result of the last job.

  [[nodiscard]] bool has_found() const { return static_cast<bool>(found.stretch.first); }

  static Result<const ArchivedEntry*> next_record(SegmentReader& reader, const SegmentInfo& segment,
                                                  SegmentMap& map) {
    BATON_ASSIGN_OR_RETURN(const ArchivedEntry* record, reader.next());
    if (record == nullptr)
      return Status(ErrorCode::kDataLoss,
                    "the archive is damaged: " + segment.path + " is cut off");
    map.learn(*record, reader.place());
    return record;
  }

  static void extend(FeedStretch& stretch, const ArchivedEntry& record, const SegmentMap& map) {
    if (!stretch.first) stretch.first = record.index;
    stretch.end = record.index.next();
    if (!has_events(record.transitions, record.facts)) return;
    stretch.entries.emplace_back(
        record.index, record.entry, record.times.calendar, record.transitions, record.facts,
        [&](const SessionId& session) { return map.name_at(session, record.index); });
  }

  Status read(leveldb::Env& env, const Archive::Located& segment, SegmentMap& map) {
    SegmentReader reader(env, segment.info, SegmentReader::Check::kHashes);
    reader.go_to(map.place_for(wanted));
    wanted.from = std::max(wanted.from, reader.next_index());
    const std::uint64_t stop = reader.position() + kFeedJobBytes;
    std::size_t transitions = 0;
    while (reader.next_index() <= segment.last && reader.position() < stop &&
           transitions < kFeedJobTransitions) {
      BATON_ASSIGN_OR_RETURN(const ArchivedEntry* record, next_record(reader, segment.info, map));
      transitions += record->transitions.size();
      if (record->index < wanted.from) continue;
      const WallTime time = time_of_record(*record);
      if (!has_found() && (time < wanted.since || is_misdated(time, wanted))) {
        wanted.from = record->index.next();
      } else {
        extend(found.stretch, *record, map);
      }
    }
    return Status();
  }

  // Records can only be read forwards, so the first jobs extend the map as far as `until`.
  Status read_back(leveldb::Env& env, const Archive::Located& segment, SegmentMap& map) {
    if (map.last < until) {
      wanted.from = segment.last.next();  // So that nothing is taken.
      return read(env, {segment.info, until, segment.open, {}, {}}, map);
    }
    SegmentReader reader(env, segment.info, SegmentReader::Check::kHashes);
    reader.go_to(map.place_before(until));
    FeedStretch stretch;
    while (reader.next_index() <= until) {
      BATON_ASSIGN_OR_RETURN(const ArchivedEntry* record, next_record(reader, segment.info, map));
      extend(stretch, *record, map);
    }
    found.stretch = std::move(stretch);
    return Status();
  }

  Status read_task_back(leveldb::Env& env, const Archive::Located& segment,
                        const std::string& index_path, SegmentMap& map) {
    if (segment.open) {
      const Postings open{{}, segment.sessions};
      return read_places(env, segment.info, segment.places,
                         [&](const SessionId& id) { return open.find_session(id); });
    }
    // Without its index, which may still be in the making, a segment is read like any other.
    const Result<SegmentIndex> index = SegmentIndex::open(env, index_path, segment.info);
    if (!index.ok()) return read_back(env, segment, map);
    const Result<std::vector<std::uint32_t>> places = index.value().find_task(wanted.task);
    if (!places.ok()) return read_back(env, segment, map);
    return read_places(env, segment.info, places.value(),
                       [&](const SessionId& id) { return index.value().find_session(id); });
  }

  Status read_places(leveldb::Env& env, const SegmentInfo& segment,
                     const std::vector<std::uint32_t>& places, const FindSession& find_session) {
    BATON_ASSIGN_OR_RETURN(const auto file, open_segment_file(env, segment.path));
    BATON_ASSIGN_OR_RETURN(std::size_t left, count_up_to(*file, segment, places, until));
    if (left == 0) {
      until = Lsn(segment.first.value() - 1);
      ++segments_passed;
      return Status();
    }
    std::deque<FeedEntry> entries;
    for (std::size_t bytes = 0; left > 0 && bytes < kFeedJobBytes && entries.size() < kRecordsBack;
         --left) {
      BATON_ASSIGN_OR_RETURN(FeedEntry entry, read_entry_of_task(*file, segment, places[left - 1],
                                                                 wanted.task, find_session));
      bytes += entry.bytes;
      entries.push_front(std::move(entry));
    }
    const Lsn first = left == 0 ? segment.first : entries.front().index;
    found.stretch = {first, until.next(), std::move(entries)};
    return Status();
  }
};

FeedLookups::FeedLookups(Loop& loop, Worker& worker, leveldb::Env& env, Archive& archive)
    : loop_(loop), worker_(worker), env_(env), archive_(archive) {}

FeedLookups::~FeedLookups() = default;

void FeedLookups::look_up(Wanted wanted, Done done) {
  BATON_CHECK(!busy());
  lookup_ = std::make_unique<Lookup>(Lookup{wanted, archive_.head().index, std::move(done)});
  loop_.post(gate_.on_loop([this] { advance(); }));
}

void FeedLookups::look_back(Lsn last, TaskId task, Done done) {
  look_up({Lsn(), WallTime(), task}, std::move(done));
  lookup_->until = last;
  lookup_->backwards = true;
}

void FeedLookups::advance() {
  Lookup& lookup = *lookup_;
  if (lookup.has_found()) return finish(Status());
  if (lookup.backwards) return go_back();
  Lsn& from = lookup.wanted.from;
  if (!from) return find_segment_by_time();
  if (from >= lookup.misdated.first) from = std::max(from, lookup.misdated.second);
  if (from < archive_.first_index()) {
    from = archive_.first_index();
    lookup.found.gap = true;
  }
  std::optional<Archive::Located> segment = archive_.locate(from);
  if (!segment || from > lookup.until) {
    lookup.found.stretch = {from, from, {}};
    return finish(Status());
  }
  const Lsn first = segment->info.first;
  SegmentMap& map = map_of(segment->info);
  run(first,
      [this, &lookup, &map, at = std::move(*segment), index = archive_.indexes().path_of(first)] {
        const Wanted& wanted = lookup.wanted;
        if (!wanted.task || at.open || !lacks_task(env_, at.info, index, wanted.task))
          return lookup.read(env_, at, map);
        lookup.found.stretch = {wanted.from, at.last.next(), {}};
        return Status();
      });
}

void FeedLookups::go_back() {
  Lookup& lookup = *lookup_;
  const TaskId task = lookup.wanted.task;
  std::optional<Archive::Located> segment;
  if (lookup.until >= archive_.first_index() && lookup.segments_passed < kSegmentsBack)
    segment = task ? archive_.locate(lookup.until, task) : archive_.locate(lookup.until);
  if (!segment) {
    lookup.found.stretch = {lookup.until.next(), lookup.until.next(), {}};
    return finish(Status());
  }
  const Lsn first = segment->info.first;
  SegmentMap& map = map_of(segment->info);
  run(first,
      [this, &lookup, &map, at = std::move(*segment), index = archive_.indexes().path_of(first)] {
        return lookup.wanted.task ? lookup.read_task_back(env_, at, index, map)
                                  : lookup.read_back(env_, at, map);
      });
}

void FeedLookups::find_segment_by_time() {
  run(archive_.first_index(), [this, segments = archive_.readable_segments()]() -> Status {
    Wanted& wanted = lookup_->wanted;
    BATON_ASSIGN_OR_RETURN(const OlderSegments older, count_older(env_, segments, wanted));
    wanted.from = older.surely == 0 ? Lsn(1) : segments[older.surely - 1].first;
    if (older.at_most > older.surely)
      lookup_->misdated = {segments[older.surely].first, segments[older.at_most - 1].first};
    return Status();
  });
}

void FeedLookups::run(Lsn oldest, std::function<Status()> job) {
  worker_.run(gate_.job([this, job = std::move(job)] { lookup_->status = job(); }),
              gate_.on_loop([this, oldest] {
                // Deliver the entries before any damage first. A read also fails harmlessly if a
                // full archive has dropped the segment.
                const bool goes_on =
                    lookup_->status.ok() || lookup_->has_found() || archive_.first_index() > oldest;
                // An error ends the reader for good, and a disk may fail a single read.
                goes_on || !std::exchange(lookup_->has_failed_once, true) ? advance()
                                                                          : finish(lookup_->status);
              }));
}

FeedLookups::SegmentMap& FeedLookups::map_of(const SegmentInfo& segment) {
  const auto known = std::ranges::find(maps_, segment.first, &SegmentMap::first);
  if (known == maps_.end()) {
    maps_.emplace_front(segment);
  } else {
    maps_.splice(maps_.begin(), maps_, known);
  }
  std::size_t bytes = 0;
  const auto too_many = std::find_if(std::next(maps_.begin()), maps_.end(), [&](const auto& map) {
    bytes += map.bytes;
    return bytes > kMapBytesMax;
  });
  maps_.erase(too_many, maps_.end());
  return maps_.front();
}

void FeedLookups::finish(const Status& status) {
  const std::unique_ptr<Lookup> lookup = std::move(lookup_);
  if (!status.ok()) return lookup->done(status);
  lookup->done(std::move(lookup->found));
}

}  // namespace baton::center
