// TaskBatch: a parsed payload batch that gives access to individual records without copying.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/ids.h"
#include "common/base/status.h"
#include "common/storage/log/batch_reader.h"
#include "manager/storage/log_store.h"
#include "manager/storage/records/record_codec.h"

namespace baton::manager {

class TaskBatch {
 public:
  struct TaskRecord {
    RecordHeader header;
    std::string_view payload;     // points into the batch
    std::string_view attributes;  // its run's attribute block; the seq in it is the first task's
    std::uint32_t place_in_run = 0;
  };
  struct ResultPlace {
    TaskId task;
    Token token;
    RecordKind kind = RecordKind::kResult;
    std::string_view content_type;  // points into the batch
    RecordHeader header;
    std::size_t position = 0;

    [[nodiscard]] ResultOwner owner() const { return {task, token, kind, content_type}; }
  };
  // Both point into the batch.
  struct ResultView {
    std::string_view bytes;
    std::string_view content_type;
  };

  // Returns data_loss if the body is malformed, or unsupported_version if a newer Baton wrote it.
  static Result<std::shared_ptr<const TaskBatch>> decode(ShardId shard,
                                                         std::shared_ptr<const StoredBatch> batch);
  // Like decode(), but first verifies that `bytes` are an intact batch `lsn`.
  static Result<std::shared_ptr<const TaskBatch>> check(ShardId shard, Lsn lsn, std::string bytes);
  // Parses a batch with a bad checksum up to the first error. Each record is still verified against
  // its own checksum on access. Options have none, so a task that may have had any counts as
  // damaged unless all damage lies in payloads.
  static std::shared_ptr<const TaskBatch> salvage(ShardId shard, std::string bytes);

  [[nodiscard]] const StoredBatch& stored() const { return *batch_; }
  // Returns false if the batch was salvaged.
  [[nodiscard]] bool intact() const { return intact_; }
  // Returns false if damage may have changed a task's queue or producer, although task() gives it.
  [[nodiscard]] bool attributes_verified() const { return attributes_verified_; }
  // Returns about how much memory the batch takes. A small one takes much more than its bytes.
  [[nodiscard]] std::size_t footprint() const;
  // Returns false for a barrier or a configuration, which is empty and does not say where it lies.
  [[nodiscard]] bool has_offsets() const { return static_cast<bool>(first_); }
  [[nodiscard]] Offset first() const { return first_; }
  [[nodiscard]] Offset end() const { return end_; }
  [[nodiscard]] bool has(Offset offset) const { return offset >= first_ && offset < end_; }
  [[nodiscard]] WallTime stored_at() const { return stored_at_; }
  [[nodiscard]] const std::vector<ResultPlace>& results() const { return results_; }

  // Returns not_found if the task is not in the batch, or data_loss if it is damaged.
  [[nodiscard]] Result<TaskRecord> task(Offset offset) const;
  // REQUIRES: has(offset).
  [[nodiscard]] TaskRecord unverified_task(Offset offset) const;
  // Returns the last matching record, because a claim's later checkpoint replaces an earlier one.
  [[nodiscard]] Result<ResultView> result(TaskId task, Token token, RecordKind kind) const;
  // Returns the runs of up to `tasks_max` tasks, starting at `from`.
  [[nodiscard]] Result<std::vector<StoredRun>> runs(Offset from, std::size_t tasks_max) const;

 private:
  struct Run {
    Offset first;
    std::uint32_t count = 0;
    std::string_view attributes;
    std::size_t headers = 0;       // position of its first header
    std::size_t first_record = 0;  // index into positions_ of its first payload
  };

  explicit TaskBatch(ShardId shard, std::shared_ptr<const StoredBatch> batch)
      : shard_(shard), batch_(std::move(batch)) {}
  Status take_apart();
  Status read_run(ByteReader& in);
  Status read_result(ByteReader& in, bool typed);
  [[nodiscard]] bool only_payloads_are_damaged() const;
  [[nodiscard]] RecordHeader header_of(const Run& run, std::uint32_t place) const;

  const ShardId shard_;
  const std::shared_ptr<const StoredBatch> batch_;
  bool intact_ = false;
  bool attributes_verified_ = true;
  Offset first_;
  Offset end_;
  WallTime stored_at_;
  std::vector<Run> runs_;
  std::vector<std::uint32_t> positions_;  // of each payload in the body
  std::vector<ResultPlace> results_;
};

// Returns true if the status means that the record is damaged or gone, rather than temporarily
// unreadable or skipped.
inline bool is_lost(const Status& read) {
  return !read.ok() && read.code() != ErrorCode::kUnavailable &&
         read.code() != ErrorCode::kRetryLater;
}

}  // namespace baton::manager
