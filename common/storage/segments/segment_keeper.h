// SegmentKeeper is the sink of a log in segments. It leaves the commits to a SegmentAppender, and does
// all that they should not wait for: it keeps prepared files ahead of the appends, writes the records
// that follow them, and gives back idle spares.
//
// It decides on the Loop and works on a Worker, in one short job at a time. A commit waits only if
// the appends outrun it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "common/base/job_gate.h"
#include "common/base/loop.h"
#include "common/base/random.h"
#include "common/base/status.h"
#include "common/storage/segments/batch_sink.h"
#include "common/storage/segments/log_segments.h"
#include "common/storage/segments/segment_appender.h"
#include "common/storage/segments/segment_preparer.h"

namespace baton {

class SegmentKeeper final : public BatchSink {
 public:
  struct Options {
    std::uint32_t log = 0;
    std::uint64_t segment_bytes = 0;
    TakeOver take_over;      // used if the log is not in segments yet
    std::uint64_t seed = 0;  // of the generations
    bool rests = false;      // closes the segments when the log is idle
    Events events;
  };

  SegmentKeeper(Loop& loop, Worker& worker, LogSegments& segments, Options options);
  ~SegmentKeeper() override;
  SegmentKeeper(const SegmentKeeper&) = delete;
  SegmentKeeper& operator=(const SegmentKeeper&) = delete;

  // Blocks until a first, small file is ready. Without this call, the first commit waits for one.
  Status prepare_first();

  [[nodiscard]] std::size_t frame_bytes() const override { return kSegmentFrameBytes; }
  // Chooses a segment for each batch that has none.
  [[nodiscard]] bool place(std::span<SealedBatch> batches) override;
  Status append(std::span<const SealedBatch> batches) override { return appender_.append(batches); }
  void synced(std::span<const SealedBatch> batches) override;
  // Also comes no sooner than the records of the segments that synced() has seen end.
  void record(const KvBatch& changes, Done done) override;
  // Writes the waiting records, and closes the segments.
  Status close() override;

 private:
  using Prepared = SegmentPreparer::Prepared;
  struct Job {
    std::optional<std::uint64_t> prepare;  // for so many bytes
    bool needed = false;                   // a commit waits for the file
    bool mark = false;                     // record how far the log is synced
    bool closes = false;                   // close all segments
    std::optional<std::size_t> spares_kept;
    std::uint64_t open = 0;
    KvBatch changes;
    std::vector<Done> done;

    Status outcome;
    std::optional<Prepared> prepared;
    bool no_room = false;
  };

  [[nodiscard]] bool wants_file() const;
  void start_job();
  Status run(Job& job);
  void finish_job();
  void tick_later();
  void tick();
  void rest_if_idle();

  Loop& loop_;
  Worker& worker_;
  LogSegments& segments_;
  const Options options_;
  SegmentPreparer preparer_;  // only jobs use it
  SegmentAppender appender_;  // only append() uses it

  std::deque<Prepared> ready_;
  std::optional<Prepared> current_;  // takes the next batch
  std::uint64_t used_ = 0;           // bytes of the last file that was begun
  std::uint64_t begun_ = 0;          // files
  bool filled_one_ = false;          // a checkpoint has ended a segment
  bool starved_ = false;             // a commit waits for a file
  bool no_room_ = false;             // preparing pauses until the next tick

  std::uint64_t open_ = 0;   // the segments before this one are complete and synced
  bool unmarked_ = false;    // batches were synced since the last tick
  bool committing_ = false;  // between place() and synced()
  int idle_ticks_ = 0;
  Job next_;  // gathers work while running_ runs
  std::optional<Job> running_;

  Loop::TimerId timer_ = 0;
  const MonoTime opened_at_ = loop_.now();
  std::deque<MonoTime> begun_at_;  // of the latest segments
  JobGate gate_;  // must be last, so that it closes before other members are destroyed
};

}  // namespace baton
