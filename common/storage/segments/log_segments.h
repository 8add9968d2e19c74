// LogSegments: the files that hold the batches of a store's logs, and where each batch lies in them.
//
// It knows only synced batches. Things become durable in this order: a file's header, its name, the
// tail record that names it, its batches, the record that closes it, the removal of that record.
// Only then is the file used again. No process appends to a segment that an earlier one began, so
// whatever lies behind a recorded end is dead for good. A file with only torn or cut batches is not
// used again: their lsns recur, and they might show through a write that the disk lost.
//
// Thread-safe, and no lock is held during I/O. Methods that return a Status or Result block.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/ids.h"
#include "common/base/status.h"
#include "common/storage/files/block_file.h"
#include "common/storage/files/dropped_writes.h"
#include "common/storage/files/durable_env.h"
#include "common/storage/leveldb/kv_store.h"
#include "common/storage/segments/segment_records.h"
#include "common/storage/segments/spare_files.h"

namespace baton {

class LogSegments {
 public:
  // The files are in the folder `segments`, beside `store_directory`.
  LogSegments(DurableEnv& env, KvStore& store, const std::string& store_directory);

  // Recovering (log_segments_recover.cc).

  // Reads the records, and closes the segments that a crash left open: moves a torn write to
  // `dropped`, writes the rest again and syncs it. Reads no closed segment. Returns data_loss and
  // changes nothing if a file is missing, or if an open segment of the ledger's log is damaged.
  // `expected` is false if the directory's identity does not speak of segments.
  // Damage in a log that `has_others` counts as a torn write, since other copies have the batches.
  // Any other payload log keeps its damaged batches in their places, for their readers to find.
  using HasOthers = std::function<bool(const KvStore&, std::uint32_t log)>;
  Status recover(bool expected, DroppedWrites& dropped, const HasOthers& has_others = {});
  struct Torn {
    std::string file;
    std::uint64_t position = 0;
    std::string bytes{};  // until they are kept
  };
  // The unfinished writes that recover() dropped.
  [[nodiscard]] const std::vector<Torn>& torn() const { return torn_; }

  // Reading (log_segments_read.cc).

  // Passes the unverified batches in [from, last] to `visit` until it returns false. Skips those
  // that are removed, before or during the call.
  using Visit = std::function<bool(Lsn lsn, std::string_view bytes)>;
  Status scan(std::uint32_t log, Lsn from, Lsn last, const Visit& visit) const;
  // Makes the next scan of these batches read the disk. Spares the log's last segment, because a
  // commit to it would have to wait for a read. Blocks.
  void drop_cached_pages(std::uint32_t log, Lsn from, Lsn last) const;
  struct Location {
    std::string file;
    std::uint64_t position = 0;  // of the batch, behind its frame
    std::uint64_t bytes = 0;
  };
  [[nodiscard]] Result<Location> locate(std::uint32_t log, Lsn lsn) const;

  // Both are empty for a log that is not in segments.
  [[nodiscard]] std::optional<TakeOver> take_over(std::uint32_t log) const;
  [[nodiscard]] std::optional<Lsn> first_lsn(std::uint32_t log) const;
  // The last synced batch, or 0 for a log that is not in segments.
  [[nodiscard]] Lsn last_lsn(std::uint32_t log) const;
  // Returns data_loss if a batch in [first, last] should be in a segment, but no record has it. Ask
  // before opening the log, which would take that segment's file for a spare.
  Status check_recorded(std::uint32_t log, Lsn first, Lsn last) const;
  [[nodiscard]] bool ends_segment(std::uint32_t log, Lsn lsn) const;
  // Returns the size of the segments that begin in [first, last].
  [[nodiscard]] std::uint64_t bytes(std::uint32_t log, Lsn first, Lsn last) const;
  [[nodiscard]] std::vector<SegmentRecord> list(std::uint32_t log) const;
  [[nodiscard]] const std::string& directory() const { return directory_; }
  [[nodiscard]] std::string path(std::uint32_t log, std::uint64_t number) const;
  [[nodiscard]] std::string scratch_path(std::uint32_t log) const;

  // Writing. For each log, one thread at a time adds batches, and one at a time does the rest.

  // Records the take-over, unless the log is in segments already.
  Status begin(std::uint32_t log, const TakeOver& take_over);
  [[nodiscard]] std::uint64_t next_number(std::uint32_t log) const;
  // Makes the log's next batch readable. REQUIRES: it is synced.
  void add_batch(const LogSegmentHeader& segment, std::size_t batch_bytes);
  // Records in one write, with `changes`: that the segments before `open` are closed, that
  // `prepared` exists, and how far the log is synced.
  Status record(std::uint32_t log, std::uint64_t open,
                const std::optional<LogSegmentHeader>& prepared, KvBatch& changes);
  // Closes all segments, in one write with `changes`, and frees the room that they did not use.
  Status close(std::uint32_t log, KvBatch& changes);
  // Ends the log at `last_kept`, in one write with `changes`. It goes on after `skips_to`, if that is
  // later. REQUIRES: all segments are closed.
  Status cut_tail(std::uint32_t log, Lsn last_kept, KvBatch& changes, Lsn skips_to = {});
  // Likewise makes the log an empty one. Its records stay, so that no number of a file recurs.
  Status clear(std::uint32_t log, KvBatch& changes);

  // Removes the closed segments within [first, last] that hold none of `kept`, in one write with
  // `changes`. Any thread may call it.
  Status remove(std::uint32_t log, Lsn first, Lsn last, std::span<const Lsn> kept,
                KvBatch& changes);

  [[nodiscard]] DurableEnv& env() { return env_; }
  [[nodiscard]] SpareFiles& spares() { return spares_; }
  // Sets the free space that neither spares nor prepared files may take. See disk_room.h.
  void set_floor(std::uint64_t bytes) { spares_.set_floor(bytes); }

 private:
  using Numbers = std::set<std::uint64_t>;
  struct Part;
  struct OpenFile {
    std::uint32_t log = 0;
    std::uint64_t number = 0;
    std::shared_ptr<const BlockFile> file;
  };

  Status list_files(std::map<std::uint32_t, Numbers>& files) const;
  Status check_files(std::uint32_t log, const Numbers& files) const;
  Status read_tail(std::uint32_t log, const Numbers& files, bool forgives,
                   std::map<std::string, std::string>& tails);
  Status read_damaged_tail(std::uint32_t log, const Numbers& files,
                           std::map<std::string, std::string>& tails);
  Status settle(std::uint32_t log, Numbers files);

  [[nodiscard]] std::optional<Part> find_part(std::uint32_t log, Lsn lsn) const;
  Status read_part(Part& part) const;
  Result<std::shared_ptr<const BlockFile>> file_of(const Part& part) const;

  // Gives back what lies behind the end of a closed segment, if that is more than `slack`.
  Status trim(std::uint32_t log, std::uint64_t number, std::uint64_t end, std::uint64_t slack);
  // Frees the segments that begin with these batches. Their records are gone.
  Status release(std::uint32_t log, const std::vector<Lsn>& firsts);

  // These two need the lock.
  [[nodiscard]] const SegmentTable* table_of(std::uint32_t log) const;
  [[nodiscard]] bool still_has(const Part& part) const;

  DurableEnv& env_;
  KvStore& store_;
  const std::string directory_;
  SpareFiles spares_;
  std::vector<Torn> torn_;

  mutable std::mutex mutex_;
  std::map<std::uint32_t, SegmentTable> tables_;
  mutable std::deque<OpenFile> open_files_;  // the last few that were opened for reading
};

}  // namespace baton
