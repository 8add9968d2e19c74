// LogTable: where the chunks of each task's log are stored. task_logs.h decides what is kept.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "common/base/containers/paged_map.h"
#include "common/base/ids.h"

namespace baton::center {

struct ChunkPlace {
  std::uint64_t offset = 0;  // In the attempt's log.
  std::uint32_t length = 0;
  ShardId shard;
  Lsn lsn;
  std::int64_t added_ms = 0;  // Lease time.

  [[nodiscard]] std::uint64_t end() const { return offset + length; }
};

struct AttemptLog {
  Token token;
  std::uint32_t attempt = 0;
  std::uint64_t limit = 0;  // The queue's log_bytes when the first chunk came.
  std::uint64_t end = 0;    // How many bytes the attempt has written.
  // The record of the latest chunk. Earlier records of that shard are no longer accepted.
  ShardId last_shard{};
  Lsn last_lsn{};
  std::vector<ChunkPlace> chunks{};  // By offset. What they do not cover was omitted.

  // The bytes in [head_end(), tail_begin()) are over the limit.
  [[nodiscard]] std::uint64_t head_end() const { return end > limit ? limit / 2 : end; }
  [[nodiscard]] std::uint64_t tail_begin() const { return head_end() + end - std::min(end, limit); }
  [[nodiscard]] bool is_surplus(const ChunkPlace& chunk) const {
    return chunk.offset >= head_end() && chunk.end() <= tail_begin();
  }
  [[nodiscard]] bool has_passed(ShardId shard, Lsn lsn) const {
    return shard == last_shard && lsn <= last_lsn;
  }
};

struct TaskLog {
  std::vector<AttemptLog> attempts;  // By token. Never empty in the table.
  std::int64_t trim_at_ms = 0;       // When to drop surplus chunks, in lease time; 0 without any.
  bool forgotten = false;            // The task's row is gone. Only followers may still read.

  // Counts attempts and chunks.
  [[nodiscard]] std::size_t items() const;
};

class LogTable {
 public:
  [[nodiscard]] const PagedMap<TaskId, TaskLog>& all() const { return logs_; }
  [[nodiscard]] const TaskLog* find(TaskId task) const {
    return logs_.empty() ? nullptr : logs_.find(task);
  }
  // Removes and returns the task's log, or returns an empty one.
  TaskLog take(TaskId task);
  // REQUIRES: the task has no log, and `log` has an attempt.
  void put(TaskId task, TaskLog log);

  // Returns the sum of TaskLog::items().
  [[nodiscard]] std::size_t items() const { return items_; }
  // Returns the task whose last attempt began first. REQUIRES: there is a log.
  [[nodiscard]] TaskId oldest() const { return by_age_.begin()->first.second; }
  // Returns the earliest TaskLog::trim_at_ms with its task.
  [[nodiscard]] std::optional<std::pair<std::int64_t, TaskId>> next_trim() const {
    return trims_.empty() ? std::nullopt : std::optional(trims_.begin()->first);
  }
  // Returns the bytes of the task's log that are within its limits.
  [[nodiscard]] std::uint64_t kept_bytes(TaskId task) const;
  [[nodiscard]] std::size_t memory_bytes() const;

 private:
  PagedMap<TaskId, TaskLog> logs_;
  PagedSet<std::pair<Token, TaskId>> by_age_;
  PagedSet<std::pair<std::int64_t, TaskId>> trims_;
  std::size_t items_ = 0;
};

}  // namespace baton::center
