#include "center/core/tasks/task_logs.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "center/core/tasks/task_facts.h"

namespace baton::center {
namespace {

// Returns true, so that a condition for erasing the chunk can end with it.
bool free_chunk(Work& work, const ChunkPlace& chunk) {
  work.see_freed({chunk.shard, chunk.lsn, chunk.length});
  return true;
}

void erase_chunk(Work& work, AttemptLog& attempt, std::vector<ChunkPlace>::iterator chunk) {
  free_chunk(work, *chunk);
  attempt.chunks.erase(chunk);
}

// Drops the chunk that is missed least: a surplus one, or else the middle of the oldest attempt.
void drop_one_chunk(Work& work, TaskLog& log) {
  for (AttemptLog& attempt : log.attempts) {
    const auto surplus = std::ranges::find_if(
        attempt.chunks, [&](const ChunkPlace& chunk) { return attempt.is_surplus(chunk); });
    if (surplus != attempt.chunks.end()) return erase_chunk(work, attempt, surplus);
  }
  for (AttemptLog& attempt : log.attempts) {
    if (!attempt.chunks.empty())
      return erase_chunk(work, attempt, attempt.chunks.begin() + std::ssize(attempt.chunks) / 2);
  }
}

// Puts a log back into the table, without what is over its limits.
void put_trimmed(Work& work, TaskId task, TaskLog log) {
  for (; log.attempts.size() > kLogAttemptsMax; log.attempts.erase(log.attempts.begin()))
    for (const ChunkPlace& chunk : log.attempts.front().chunks) free_chunk(work, chunk);
  log.trim_at_ms = 0;
  for (AttemptLog& attempt : log.attempts) {
    std::erase_if(attempt.chunks, [&](const ChunkPlace& chunk) {
      if (!attempt.is_surplus(chunk)) return false;
      const std::int64_t until = chunk.added_ms + kLogSurplusStays.count();
      if (until <= work.now_ms()) return free_chunk(work, chunk);
      log.trim_at_ms = std::max(log.trim_at_ms, until);
      return false;
    });
    if (attempt.chunks.capacity() > 4 * attempt.chunks.size()) attempt.chunks.shrink_to_fit();
  }
  while (log.items() > kTaskLogItemsMax) drop_one_chunk(work, log);
  if (!log.forgotten || log.trim_at_ms != 0) work.tables.logs.put(task, std::move(log));
}

void drop_oldest_log(Work& work) {
  Tables& tables = work.tables;
  const TaskId task = tables.logs.oldest();
  const TaskFacts facts = facts_of(tables, task);
  const bool finished = facts.state == TaskState::kDone || facts.state == TaskState::kCancelled;
  if (finished && facts.row != kNoSlot && !is_kept_for_parent(tables, task))
    tables.queues.edit(facts.queue).done_bytes -= tables.logs.kept_bytes(task);
  for (const AttemptLog& attempt : tables.logs.take(task).attempts)
    for (const ChunkPlace& chunk : attempt.chunks) free_chunk(work, chunk);
}

void insert_chunk(Work& work, AttemptLog& attempt, const ChunkPlace& chunk) {
  std::vector<ChunkPlace>& chunks = attempt.chunks;
  std::erase_if(chunks, [&](const ChunkPlace& old) {
    return old.offset >= chunk.offset && old.end() <= chunk.end() && free_chunk(work, old);
  });
  chunks.insert(std::ranges::lower_bound(chunks, chunk.offset, {}, &ChunkPlace::offset), chunk);
  attempt.end = std::max(attempt.end, chunk.end());
  attempt.last_shard = chunk.shard;
  attempt.last_lsn = chunk.lsn;
}

}  // namespace

NewOutput add_output(Work& work, std::uint32_t slot, const Operation& operation) {
  Tables& tables = work.tables;
  const TaskRow row = tables.rows[slot];
  const ChunkPlace chunk{operation.log_offset, operation.log_length, operation.result.shard,
                         operation.result.lsn, work.now_ms()};
  // Each finished row has room for a short log. After finished_max was lowered, logs go with their rows.
  const auto room = std::max({kLogItemsMax, 2 * tables.counters.finished_max, tables.logs.items()});
  TaskLog log = tables.logs.take(row.task);
  if (log.attempts.empty() || log.attempts.back().token != row.token)
    log.attempts.push_back({row.token, row.attempt, tables.queues[row.queue].settings.log_bytes});
  AttemptLog& attempt = log.attempts.back();
  const std::uint64_t new_from = std::max(attempt.end, chunk.offset);
  // A record that was overtaken may have been collected already.
  if (!attempt.has_passed(chunk.shard, chunk.lsn)) insert_chunk(work, attempt, chunk);
  const std::uint64_t end = attempt.end;
  put_trimmed(work, row.task, std::move(log));
  while (tables.logs.items() > room) drop_oldest_log(work);
  return {.offset = new_from, .length = static_cast<std::uint32_t>(end - std::min(end, new_from))};
}

void forget_log(Work& work, TaskId task) {
  if (work.tables.logs.find(task) == nullptr) return;
  TaskLog log = work.tables.logs.take(task);
  log.forgotten = true;
  for (AttemptLog& attempt : log.attempts) attempt.limit = 0;
  put_trimmed(work, task, std::move(log));
}

bool log_trim_is_due(const Tables& tables) {
  const auto next = tables.logs.next_trim();
  return next && next->first <= tables.counters.lease_ms;
}

void trim_logs(Work& work) {
  while (const auto next = work.tables.logs.next_trim()) {
    if (next->first > work.now_ms() || !work.spend()) return;
    put_trimmed(work, next->second, work.tables.logs.take(next->second));
  }
}

SettleVerdict settle_output(const Tables& tables, TaskId task, Token token, ShardId shard,
                            Lsn lsn) {
  if (const TaskLog* log = tables.logs.find(task); log != nullptr) {
    const auto attempt = std::ranges::find(log->attempts, token, &AttemptLog::token);
    const auto is_it = [&](const ChunkPlace& at) { return at.shard == shard && at.lsn == lsn; };
    if (attempt != log->attempts.end()) {
      if (std::ranges::any_of(attempt->chunks, is_it)) return SettleVerdict::kKeep;
      // This need not wait for the claim's end, or a task that prints for days would fill the disk.
      if (attempt->has_passed(shard, lsn)) return SettleVerdict::kDrop;
    }
  }
  const TaskFacts facts = facts_of(tables, task);
  const bool open = facts.state == TaskState::kClaimed && tables.rows[facts.row].token == token;
  return open ? SettleVerdict::kOpen : SettleVerdict::kDrop;
}

}  // namespace baton::center
