// FeedLookups: reads entries from the archive when the feed does not have them in memory.
//
// It runs one lookup at a time, in worker jobs of a few hundred KiB, so a commit waits for at most
// one such job. It caches record offsets and session names of recently read segments, so a reader's
// next page does not start from the front of the segment. Call it on the loop.
#pragma once

#include <cstddef>
#include <functional>
#include <list>
#include <memory>

#include "center/storage/archive/archive.h"
#include "center/storage/archive/feed_entry.h"

namespace baton::center {

class FeedLookups {
 public:
  struct Wanted {
    Lsn from;  // If unset, start with the first entry at or after `since`.
    WallTime since;
    TaskId task;     // If set, segments that do not mention the task may be skipped.
    WallTime now{};  // If set, no entry that a wrong clock has dated after it is the first.
  };
  struct Found {
    FeedStretch stretch;  // Covers at least one entry, unless the archive ends earlier.
    bool gap = false;     // Wanted entries before the stretch have been dropped.
  };
  using Done = std::function<void(const Result<Found>&)>;

  // The referenced objects must outlive this one.
  FeedLookups(Loop& loop, Worker& worker, leveldb::Env& env, Archive& archive);
  ~FeedLookups();

  // `done` never runs inside this call. It may get data_loss, naming the segment. REQUIRES:
  // !busy().
  void look_up(Wanted wanted, Done done);
  // Like look_up(), but the stretch ends with entry `last`. It is empty if that is not kept. With a
  // task it has only the entries that the indexes name, and so reaches much further back.
  void look_back(Lsn last, TaskId task, Done done);
  [[nodiscard]] bool busy() const { return lookup_ != nullptr; }

 private:
  struct SegmentMap;
  struct Lookup;

  void find_segment_by_time();
  void advance();
  void go_back();
  // Runs `job` on the worker, then continues. `oldest` is the first entry of the oldest segment
  // that the job reads.
  void run(Lsn oldest, std::function<Status()> job);
  SegmentMap& map_of(const SegmentInfo& segment);
  void finish(const Status& status);

  Loop& loop_;
  Worker& worker_;
  leveldb::Env& env_;
  Archive& archive_;
  // While a job runs, only the worker may use these two.
  std::unique_ptr<Lookup> lookup_;
  std::list<SegmentMap> maps_;  // Most recently used first.
  JobGate gate_;  // Declared last, so that it closes before the other members are destroyed.
};

}  // namespace baton::center
