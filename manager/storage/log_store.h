// LogStore: the interface to one shard's payload log. PayloadLog (payload_log.h) implements it.
//
// Appends accumulate in the current batch, which takes one write and one sync. Any write or sync
// error stops the store permanently: on_failed is posted once, and every later callback receives
// the same unavailable status.
//
// All calls and callbacks happen on the node's loop. Callbacks are posted, never made inside a
// call.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/catalog_values.h"
#include "common/base/ids.h"
#include "common/base/limits.h"
#include "common/base/machine_time.h"
#include "common/base/record_kind.h"
#include "common/base/status.h"
#include "common/base/task_options.h"
#include "common/base/time.h"
#include "manager/storage/stored_task.h"

namespace baton::manager {

// Attributes shared by tasks produced together. Without a `producer` they have no sequence numbers.
struct TaskAttributes {
  std::string queue;
  TaskOptions options;  // as requested
  MachineTime taken;    // when the delay began; unset without a delay
  ProducerId producer;
  ProducerSeq seq;     // of the first task of the run
  bool waits = false;  // confirmed only by the ledger
  bool moved = false;  // waits because another shard may have stored it too
  std::vector<ShardId> maybe_at;
  std::string user{};          // who produced it, from feature level 6 on
  std::optional<Mark> mark{};  // The ledger creates the task only if this holds.

  friend bool operator==(const TaskAttributes&, const TaskAttributes&) = default;
};

// Consecutive stored tasks with the same attributes, without their payloads.
struct StoredRun {
  Offset first;
  std::uint32_t count = 0;
  TaskAttributes attributes;
  std::vector<std::uint64_t> content_hash;  // one per task
  std::uint32_t crc_last = 0;               // record CRC32C of the last task
  WallTime stored_at;
  bool unreadable = false;  // damaged, so only the offsets are known
  bool dropped = false;     // finished and collected, so only the offsets are known
};

struct ResultRecord {
  TaskId task;
  Token token;
  RecordKind kind = RecordKind::kResult;
  std::string bytes;
  std::string content_type{};  // empty if unspecified
};

struct ResultContent {
  std::string bytes;
  std::string content_type;
};

struct ResultRecordId {
  TaskId task;
  Token token;
  RecordKind kind = RecordKind::kResult;
  Lsn lsn;

  friend bool operator==(const ResultRecordId&, const ResultRecordId&) = default;
};

// A closed stretch of the log, the unit of garbage collection.
struct Stretch {
  Lsn first;
  Lsn last;
  Offset from;  // tasks [from, to)
  Offset to;
  std::uint64_t bytes = 0;
  std::vector<ResultRecordId> results;
  bool has_damaged_batch = false;  // Only a collection gets rid of that.
  std::uint64_t tasks = 0;         // that it still has
};

inline constexpr char kShardStalled[] = "the copies of this manager's shard do not keep up";

// What appends to a shard. With several copies, durable means committed.
class LogWriter {
 public:
  struct Appended {
    Lsn lsn;       // of the batch
    Offset first;  // of the first task
    std::vector<std::uint64_t> content_hash;
    std::uint32_t crc_last = 0;  // record CRC32C of the last task, reported in `created`
  };

  virtual ~LogWriter() = default;

  [[nodiscard]] virtual ShardId shard() const = 0;
  [[nodiscard]] virtual Lsn durable_lsn() const = 0;
  // Returns true if writes have to wait for other copies, and have done so for too long.
  [[nodiscard]] virtual bool is_stalled() const { return false; }

  // Assigns the next offsets. The payloads are copied before the call returns.
  virtual Appended append_tasks(const TaskAttributes& attributes,
                                std::span<const std::string_view> payloads) = 0;
  virtual Lsn append_result(const ResultRecord& result) = 0;
  // Makes the next record begin a new batch.
  virtual void close_batch() = 0;
  // Posts `done(ok)` once the batch is durable, in order of lsn; `done(unavailable)` after a
  // failure, or when the lead is lost.
  virtual void when_durable(Lsn lsn, std::function<void(Status)> done) = 0;
};

class LogStore : public LogWriter {
 public:
  // Opening an unsealed shard syncs a raised epoch and a new life.
  [[nodiscard]] virtual Epoch epoch() const = 0;
  [[nodiscard]] virtual Life life() const = 0;
  // The epoch of the last append, or epoch() if that cannot be read. Blocks on disk I/O.
  [[nodiscard]] virtual Epoch written_epoch() const = 0;
  [[nodiscard]] virtual Offset next_offset() const = 0;  // of the next task appended
  [[nodiscard]] virtual Offset durable_end() const = 0;  // first offset that is not durable
  // Returns false if another copy may have later records.
  [[nodiscard]] virtual bool knows_end() const { return true; }
  [[nodiscard]] bool never_had(Offset offset) const {
    return offset >= next_offset() && knows_end();
  }

  // Call it once, before the first append.
  virtual void set_on_failed(std::function<void(const Status&)> on_failed) = 0;

  // Reads tasks in the order of `offsets`. A task fails with not_found if it is absent, or with
  // data_loss if it is damaged. Reading stops after the payload that reaches `bytes_max`, and the
  // remaining tasks get retry_later.
  using Tasks = std::vector<Result<StoredTask>>;
  virtual void read_tasks(std::vector<Offset> offsets, std::size_t bytes_max,
                          std::function<void(Tasks)> done) = 0;
  virtual void read_record(const ResultRecordId& id,
                           std::function<void(Result<ResultContent>)> done) = 0;
  // Like read_tasks() and read_record(), but return only the bytes.
  using Payloads = std::vector<Result<std::string>>;
  void read(std::vector<Offset> offsets, std::size_t bytes_max, std::function<void(Payloads)> done);
  void read_result(const ResultRecordId& id, std::function<void(Result<std::string>)> done);

  // Reads the attributes of up to `tasks_max` consecutive durable tasks from `from`, so that they
  // can be reported again. Stops before a damaged batch. If `from` is inside one, returns a single
  // unreadable run that covers the damage. Fails with conflict if `from` was collected, which means
  // that the ledger already knew it.
  virtual void scan(Offset from, std::size_t tasks_max,
                    std::function<void(Result<std::vector<StoredRun>>)> done) = 0;
  // Like scan(), for the first tasks of [from, to), which were collected. A ledger that was restored
  // has forgotten them. Their runs have no `stored_at`.
  virtual void scan_collected(Offset from, Offset to,
                              std::function<void(Result<std::vector<StoredRun>>)> done) = 0;
  // Reads the record CRC32C of a stored task.
  virtual void record_crc(Offset offset, std::function<void(Result<std::uint32_t>)> done) = 0;

  // Visits, in log order, the plain records that a producer might resend. Used at startup to
  // rebuild the dedup table. Returns unavailable on a read error, because an incomplete table would
  // let a resent task be stored twice.
  virtual Status recent_runs(std::function<void(const StoredRun&)> visit) = 0;

  // Returns the offsets found damaged or missing since the last call. Each is returned only once.
  virtual std::vector<Offset> take_damaged() = 0;

  // next_dropped() returns the first range of collected offsets at or above `from`. The range
  // includes the survivors of its stretch.
  struct Dropped {
    Offset from;  // tasks [from, to)
    Offset to;
  };
  [[nodiscard]] virtual std::optional<Dropped> next_dropped(Offset from) const = 0;
  // Records that the ledger considers these tasks live. take_damaged() reports any that were
  // dropped.
  virtual void note_live(Offset first, std::uint64_t count) = 0;

  // What has happened to the stretches since the last call. Each is named by its first batch. The
  // first call lists as closed all that still hold a record.
  struct Freed {
    std::uint64_t tasks = 0;
    std::uint64_t task_bytes = 0;
    std::uint64_t results = 0;
    std::uint64_t result_bytes = 0;
    friend bool operator==(const Freed&, const Freed&) = default;
  };
  struct StretchNews {
    std::vector<Lsn> closed;
    std::map<Lsn, Freed> freed;  // closed ones, with the most that they may have lost
    std::vector<Lsn> urgent{};   // closed ones that are probably garbage
  };
  virtual StretchNews take_stretch_news() = 0;
  // Returns nullopt unless the stretch is closed and durable, holds a record, and is not being
  // collected.
  [[nodiscard]] virtual std::optional<Stretch> closed_stretch(Lsn first) const = 0;
  // Returns up to `max` such stretches. Uncollected ones come first, then collected ones with
  // survivors. Each group is ordered oldest first.
  [[nodiscard]] virtual std::vector<Stretch> closed_stretches(std::size_t max) const = 0;
  // Deletes a stretch after copying and syncing its live tasks and results with their original
  // envelope. `live` and `live_results` must come from the ledger. The caller decides whether the
  // copying is worthwhile.
  virtual void collect(const Stretch& stretch, std::vector<Offset> live,
                       std::vector<ResultRecordId> live_results,
                       std::function<void(Status)> done) = 0;
};

}  // namespace baton::manager
