// IndexKeeper: builds the indexes of finished segments (segment_index.h) one at a time, in jobs of
// a few milliseconds, so that commits on the same worker are not delayed.
//
// Call it on the loop; only the worker touches files. An unreadable segment gets no index, and
// lookups in it fail. Write errors are reported to `on_failed`.
#pragma once

#include <cstddef>
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "center/storage/archive/segment_index.h"
#include "common/base/job_gate.h"
#include "common/base/loop.h"
#include "common/storage/files/durable_env.h"

namespace baton::center {

class IndexKeeper {
 public:
  using Done = std::function<void(const Status&)>;

  // The referenced objects must outlive this one.
  IndexKeeper(Loop& loop, Worker& worker, DurableEnv& env, std::string directory, Done on_failed);

  // Queues a segment that has just ended. If the queue is long, the postings are discarded and
  // later read back from the segment.
  void add(const SegmentInfo& segment, Postings postings);
  // Queues a segment whose postings must be read from its file.
  void add(const SegmentInfo& segment);
  // Puts the segment at the front of the queue. Calls `done` when the build succeeds or fails.
  void make_now(const SegmentInfo& segment, Done done);
  // Cancels the build for a segment that was removed.
  void drop(Lsn first);

  [[nodiscard]] std::string path_of(Lsn first) const;
  [[nodiscard]] std::size_t waiting() const { return queue_.size() + (building_ ? 1 : 0); }

 private:
  // The most queued segments whose postings stay in memory. A 16 MiB segment can have 6 MB of them.
  static constexpr std::size_t kPostingsKept = 4;
  struct Build;

  void enqueue(std::shared_ptr<Build> build, bool first);
  void start_next();
  void step();
  void step_soon();
  void end(const Status& status);

  Loop& loop_;
  Worker& worker_;
  DurableEnv& env_;
  const std::string directory_;
  const Done on_failed_;
  std::deque<std::shared_ptr<Build>> queue_;
  std::shared_ptr<Build> building_;
  JobGate gate_;  // Declared last, so that it closes before the other members are destroyed.
};

}  // namespace baton::center
