#include "center/core/tables/log_table.h"

namespace baton::center {

std::size_t TaskLog::items() const {
  std::size_t count = attempts.size();
  for (const AttemptLog& attempt : attempts) count += attempt.chunks.size();
  return count;
}

TaskLog LogTable::take(TaskId task) {
  TaskLog* found = logs_.edit(task);
  if (found == nullptr) return {};
  TaskLog log = std::move(*found);
  logs_.erase(task);
  by_age_.erase({log.attempts.back().token, task});
  trims_.erase({log.trim_at_ms, task});
  items_ -= log.items();
  return log;
}

void LogTable::put(TaskId task, TaskLog log) {
  items_ += log.items();
  if (log.trim_at_ms != 0) trims_.insert({log.trim_at_ms, task}, {});
  by_age_.insert({log.attempts.back().token, task}, {});
  logs_.insert(task, std::move(log));
}

std::uint64_t LogTable::kept_bytes(TaskId task) const {
  const TaskLog* log = find(task);
  if (log == nullptr) return 0;
  std::uint64_t bytes = 0;
  for (const AttemptLog& attempt : log->attempts) bytes += std::min(attempt.end, attempt.limit);
  return bytes;
}

std::size_t LogTable::memory_bytes() const {
  return logs_.memory_bytes() + by_age_.memory_bytes() + trims_.memory_bytes() +
         items_ * sizeof(AttemptLog);
}

}  // namespace baton::center
