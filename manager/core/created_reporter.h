// CreatedReporter: reports the tasks that a shard has stored to the ledger, in order and without
// gaps.
//
// It takes durable runs and returns batches for `created` commands; the answers advance created_hi.
// By default at most four batches of 4,096 tasks are in flight, and up to 65,536 unconfirmed tasks
// are kept in memory. The rest are read back from the log. After the channel is lost, everything
// from created_hi on is sent again.
//
// Invariant: created_hi <= memory_end <= stored_end. Tasks in [memory_end, stored_end) are only in
// the log.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "common/base/catalog_values.h"
#include "common/base/ids.h"
#include "common/base/limits.h"
#include "common/base/machine_time.h"
#include "common/base/task_options.h"
#include "common/base/time.h"

namespace baton::manager {

// Consecutive tasks with the same attributes.
struct ReportRun {
  Offset first;
  std::uint32_t count = 0;
  std::string queue;
  // Omits the headers, and the idempotency key, of which the ledger gets only a hash.
  TaskOptions options;
  MachineTime taken;  // When the delay began, if there is one.
  Uuid key_hash;      // Zero if there is no idempotency key. A run with a key has exactly one task.
  ProducerId producer;
  ProducerSeq seq;  // The first task's sequence number.
  ProducerSeq resolved_below;
  bool waits = false;
  bool only_waits = false;  // It waits because of its options or queue, not because it was moved.
  bool is_void = false;
  std::vector<ShardId> maybe_at;
  std::vector<std::uint64_t> content_hash;   // One per task if `waits` is set.
  std::vector<std::uint32_t> payload_bytes;  // One for all, one per task, or empty if unknown.
  std::uint32_t crc_last = 0;                // The CRC32C of the last task's record.
  WallTime stored_at;                        // When the last task was stored.
  bool unreadable = false;  // The records are damaged, so the ledger quarantines the tasks.
  std::string user;
  std::optional<Mark> mark;

  [[nodiscard]] Offset end() const { return Offset(first.value() + count); }
};

struct CreatedBatch {
  std::uint64_t id = 0;
  Offset from;
  Offset end;
  std::vector<ReportRun> runs;
};

class CreatedReporter {
 public:
  struct Options {
    std::size_t tasks_in_memory_max = 65'536;
    std::size_t batches_in_flight_max = 4;
    std::size_t batch_tasks_max = kCreatedTasksMax;
    std::size_t batch_runs_max = 1024;  // Keeps a frame below its size limit.
    // The ledger was restored, and may have confirmed waiting records before. They are not void.
    bool ledger_forgot = false;
  };

  // `life_start` is the shard's next_offset when this process opened it. Older records that waited
  // for the ledger are reported as void, because they were never confirmed to a producer.
  CreatedReporter(Offset life_start, Options options);
  explicit CreatedReporter(Offset life_start) : CreatedReporter(life_start, Options{}) {}

  // Call after every registration. The ledger knows all tasks below `created_hi`, which is clamped
  // to the end of the stored tasks.
  void start(Offset created_hi);
  // Call when the channel is lost. No batch is returned until the next start().
  void stop();

  // REQUIRES: this process stored the run, it is durable, and it begins at stored_end().
  void stored(ReportRun run);

  // Returns the next batch, if one can be sent.
  std::optional<CreatedBatch> next_batch();

  // A range that must be read from the log before reporting can continue. Only one scan runs at a
  // time.
  struct Scan {
    Offset from;
    std::size_t tasks_max = 0;
  };
  std::optional<Scan> next_scan();
  // Completes the scan with the runs that were read.
  void scanned(std::vector<ReportRun> runs);

  // Record the ledger's answer to a batch. After a refusal (a gap or a wrong epoch), sending
  // restarts at `created_hi` once all batches in flight are answered.
  void accepted(std::uint64_t batch, Offset created_hi);
  void refused(std::uint64_t batch, Offset created_hi);
  // Returns true after two refusals in a row. Resending will not help: register again.
  [[nodiscard]] bool stuck() const { return refusals_ >= 2; }

  // The ledger never reuses a queue id, so runs can carry the id instead of the name.
  void learn_queue(const std::string& name, QueueId id);
  [[nodiscard]] QueueId find_queue(const std::string& name) const;

  [[nodiscard]] bool running() const { return running_; }
  [[nodiscard]] Offset created_hi() const { return created_hi_; }
  [[nodiscard]] Offset stored_end() const { return stored_end_; }
  [[nodiscard]] std::uint64_t lag() const { return stored_end_.value() - created_hi_.value(); }
  [[nodiscard]] std::size_t tasks_in_memory() const { return tasks_in_memory_; }
  [[nodiscard]] std::size_t in_flight() const { return in_flight_.size(); }

 private:
  void append(ReportRun&& run);
  bool merge(const ReportRun& run);
  void drop_reported();
  void settle_refusal();
  [[nodiscard]] Offset memory_end() const;

  const Offset life_start_;
  const Options options_;

  bool running_ = false;
  Offset created_hi_{1};
  Offset sent_{1};        // The next offset to send.
  Offset stored_end_{1};  // The first offset that is not durable.
  std::deque<ReportRun> runs_;
  std::size_t tasks_in_memory_ = 0;
  Offset scan_from_{1};  // The value of memory_end() while runs_ is empty.
  bool scanning_ = false;
  bool scan_is_stale_ = false;

  std::uint64_t next_id_ = 1;
  std::deque<std::uint64_t> in_flight_;
  bool rewind_ = false;
  int refusals_ = 0;

  std::map<std::string, QueueId, std::less<>> queues_;
};

}  // namespace baton::manager
