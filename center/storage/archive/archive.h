// Archive: keeps every applied entry and its transitions after the log is truncated.
//
// Entries go into segment files (archive_segment.h) that form one hash chain. No request waits for
// these writes, and a segment is durable only once it ends: whatever a crash loses is replayed from
// the log. A segment ends at every snapshot, before the log is truncated. After a restart the
// archive therefore has whole segments up to the snapshot, and later ones are compared with the
// replay. The oldest segments are dropped when the directory is too large.
//
// Each finished segment has an index by task (segment_index.h). The log moves replaced snapshots
// into this directory, and some are kept so that `baton audit verify` has a starting point once the
// oldest segments are gone. A kept snapshot is dropped together with the segments up to the next
// one.
//
// Call all methods on the loop. After open(), only the worker touches files.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "center/core/effects.h"
#include "center/storage/archive/archive_segment.h"
#include "center/storage/archive/index_keeper.h"
#include "center/storage/archive/record_writer.h"
#include "common/base/job_gate.h"
#include "common/base/loop.h"
#include "common/storage/files/durable_env.h"

namespace baton::center {

// Returns the index in a snapshot's file name, or 0 for any other name.
Lsn snapshot_index(std::string_view name);

class Archive {
 public:
  struct Options {
    std::string directory;  // Created if missing.
    std::uint64_t bytes_max = std::uint64_t{4} << 30;
    std::uint64_t segment_bytes = std::uint64_t{16} << 20;
  };
  // An entry and the chain hash after it. Each snapshot stores its position.
  struct Position {
    Lsn index;
    ChainHash hash{};
    friend bool operator==(const Position&, const Position&) = default;
  };

  // A segment, and what is known about it without reading the file.
  struct Located {
    SegmentInfo info;  // `last`, `after` and `bytes` are unset for the open segment.
    Lsn last;          // The last entry so far.
    bool open = false;
    std::vector<std::uint32_t> places;  // Open segment only: offsets of the task's records.
    std::vector<Posting> sessions;      // Open segment only: the records that name sessions.
  };

  // `snapshot` is where the replay will start. Fails with data_loss unless the segments form one
  // chain that reaches it; the newest segment is verified entry by entry. In an empty directory the
  // archive begins after the snapshot. Blocks. The referenced objects must outlive the archive.
  static Result<std::unique_ptr<Archive>> open(Loop& loop, Worker& worker, DurableEnv& env,
                                               Options options, Position snapshot);
  ~Archive();

  // `on_failed` is posted once, if a write fails or the replay contradicts the archive.
  void set_on_failed(std::function<void(const Status&)> on_failed) {
    on_failed_ = std::move(on_failed);
  }

  // `name_of` returns a session's name after the entry being appended. By default names are empty.
  void set_name_of(RecordWriter::NameOf name_of) { name_of_ = std::move(name_of); }

  // REQUIRES: the entry directly follows head().
  void append(const AppliedEntry& applied);
  [[nodiscard]] const Position& head() const { return head_; }
  // Returns the archived name of a session that occurs in the last appended entry.
  [[nodiscard]] SessionName name_of(const SessionId& id) const { return writer_.name_of(id); }

  // Returns the segment with the first archived entry at or after `from`, if any. If that is the
  // open segment it is flushed, so a worker job queued after this call can read it.
  [[nodiscard]] std::optional<Located> locate(Lsn from);
  // Like the above, and also fills in `places` and `sessions`.
  [[nodiscard]] std::optional<Located> locate(Lsn from, TaskId task);
  // Flushes the open segment and returns all segments, oldest first.
  [[nodiscard]] std::vector<SegmentInfo> readable_segments();
  // Flushes the open segment in the background so that others can read it. It may not sync.
  void write_out();
  [[nodiscard]] IndexKeeper& indexes() { return indexes_; }
  [[nodiscard]] const IndexKeeper& indexes() const { return indexes_; }

  // Ends the segment: posts `done(ok)` once everything appended so far is durable.
  void seal(std::function<void(Status)> done);
  // Returns true if a segment that was not full has ended since the last saved snapshot.
  [[nodiscard]] bool has_early_end() const;
  // Call this when the log was truncated at `index`; a restart does not need earlier segments. Also
  // decides whether to keep the replaced snapshot.
  void snapshot_saved(Lsn index);
  // While it is held for a backup, no file is dropped.
  void set_held(bool held);

  // Entries below this one are not in the archive.
  [[nodiscard]] Lsn first_index() const;
  [[nodiscard]] std::uint64_t bytes() const { return closed_bytes_ + open_bytes_ + kept_bytes_; }
  [[nodiscard]] std::size_t segments() const { return segments_.size() + (open_ ? 1 : 0); }
  [[nodiscard]] const std::deque<SegmentInfo>& finished() const { return segments_; }
  // Returns 0 unless the snapshot at that entry is kept here.
  [[nodiscard]] std::uint64_t kept_snapshot_bytes(Lsn index) const;
  // The entry at which a replay of the archive can begin: 0 when it is complete; nothing when the
  // snapshot at its oldest segment is not there.
  [[nodiscard]] std::optional<Lsn> replay_base() const;

 private:
  Archive(Loop& loop, Worker& worker, DurableEnv& env, Options options, Position snapshot);
  Status read_directory();
  [[nodiscard]] Status write_anew(const std::string& path) const;
  [[nodiscard]] std::string scratch_path() const;
  Status check_chain() const;
  void check_replayed();

  [[nodiscard]] const SegmentInfo* finished_from(Lsn index) const;
  void begin_segment(Lsn first, std::uint8_t version);
  void end_segment();
  void flush();
  void drop_oldest();
  void drop_first_segment();
  Status read_kept(const std::vector<std::string>& names);
  Status queue_indexes(const std::vector<std::string>& names);
  void judge_replaced(Lsn index, std::uint64_t file_bytes);
  [[nodiscard]] bool should_keep(Lsn index, std::uint64_t file_bytes) const;
  void run(std::function<Status()> job);
  void fail(const Status& status);

  // The segment being written. Only the worker uses its file.
  struct Open {
    std::string path;
    std::unique_ptr<leveldb::WritableFile> file;
    std::size_t unsynced = 0;
  };

  Loop& loop_;
  Worker& worker_;
  DurableEnv& env_;
  const Options options_;
  std::function<void(const Status&)> on_failed_;

  // A snapshot in this directory.
  struct Kept {
    Lsn index;
    std::uint64_t bytes = 0;
  };

  RecordWriter::NameOf name_of_;
  RecordWriter writer_;
  IndexKeeper indexes_;

  Position head_;
  Lsn snapshot_;                      // A restart replays the entries after this one.
  std::deque<SegmentInfo> segments_;  // Finished segments, oldest first.
  std::uint64_t closed_bytes_ = 0;
  std::deque<Kept> kept_;  // Oldest first.
  std::uint64_t kept_bytes_ = 0;
  std::shared_ptr<Open> open_;
  SegmentInfo open_info_;
  std::uint64_t open_bytes_ = 0;
  Postings open_postings_;
  std::string buffer_;  // Bytes of the open segment not yet handed to the worker.
  Status failure_;
  bool held_ = false;
  bool job_failed_ = false;  // Used only by the worker.
  JobGate gate_;  // Declared last, so that it closes before the other members are destroyed.
};

}  // namespace baton::center
