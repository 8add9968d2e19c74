// FeedLookups: entries of the archive, for readers of the feed that want what is not in its memory.
//
// One lookup at a time, in jobs of the worker that read some hundred KiB, so that a commit waits for
// one such job at most. Of the segments that were read last it remembers where records begin and
// what sessions are called: a reader that goes on does not read its segment from the front again.
// On the loop.
#pragma once

#include <cstddef>
#include <functional>
#include <list>
#include <memory>

#include "center/storage/archive.h"
#include "center/storage/feed_entry.h"

namespace baton::center {

class FeedLookups {
 public:
  struct Wanted {
    Lsn from;  // none: from the first entry at `since` or later
    WallTime since;
    TaskId task;  // if set, segments that do not tell of it may be passed over
  };
  struct Found {
    FeedStretch stretch;  // covers at least one entry, unless the archive ends before
    bool gap = false;     // what was wanted before the stretch is not kept any more
  };
  using Done = std::function<void(const Result<Found>&)>;

  // What is referred to outlives the lookups.
  FeedLookups(Loop& loop, Worker& worker, leveldb::Env& env, Archive& archive);
  ~FeedLookups();

  // `done` never runs inside this call; data_loss names the segment. REQUIRES: not busy().
  void look_up(Wanted wanted, Done done);
  [[nodiscard]] bool busy() const { return lookup_ != nullptr; }

 private:
  struct SegmentMap;
  struct Lookup;

  void find_segment_by_time();
  void advance();
  // Runs `job` on the worker and goes on. It reads segments from the one at `oldest` on.
  void run(Lsn oldest, std::function<Status()> job);
  SegmentMap& map_of(const SegmentInfo& segment);
  void finish(const Status& status);

  Loop& loop_;
  Worker& worker_;
  leveldb::Env& env_;
  Archive& archive_;
  // Both are the worker's while a job runs.
  std::unique_ptr<Lookup> lookup_;
  std::list<SegmentMap> maps_;  // the one that was used last comes first
  JobGate gate_;                // last: closes before anything above goes
};

}  // namespace baton::center
