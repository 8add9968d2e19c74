#include "client/consumer/claim_logs.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "common/base/limits.h"
#include "common/base/log_chunk.h"

namespace baton::client {
namespace {

// Each chunk costs a synced write and a ledger entry, so text is gathered for this long.
constexpr Millis kLogGatherTime{100};
// A writer waits while this much is unsent, unless the cluster has not answered for so long.
constexpr std::uint64_t kLogBacklogMax = std::uint64_t{1} << 20;
constexpr Millis kLogWriterPatience{3000};

}  // namespace

void ClaimLogs::write(PendingOperation text, const std::string& queue, MonoTime now) {
  Log& log = logs_[text.token];
  log.task = text.task;
  if (text.done) log.writers.push_back(std::move(text.done));
  if (log.refused) return;
  if (log.buffer.unsent_bytes() == 0) log.send_at = now + kLogGatherTime;
  log.buffer.write(text.stream, text.bytes);
  const auto limit = limits_.find(queue);
  log.buffer.trim(limit == limits_.end() ? kLogBytesMax : limit->second);
}

void ClaimLogs::end_with(PendingOperation operation) {
  Log& log = logs_.at(operation.token);
  log.buffer.close();
  log.end = std::move(operation);
}

void ClaimLogs::answered(Token token, const Status& status) {
  Log& log = logs_.at(token);
  log.under_way_since.reset();
  if (status.ok()) return;
  log.refused = true;
  log.buffer = {};
}

void ClaimLogs::attached_at(const std::string& manager) {
  if (std::exchange(manager_, manager) == manager) return;
  for (auto& [token, log] : logs_) log.buffer.send_all_again();
}

ClaimLogs::Turn ClaimLogs::advance(MonoTime now, bool attached, OperationQueue& operations) {
  Turn turn;
  for (auto at = logs_.begin(); at != logs_.end();) {
    Log& log = at->second;
    send_chunk(at->first, log, now, operations, turn);
    release_writers(log, now, turn);
    // Between two managers the claim stays open, so that its log can still be sent again.
    if (attached && log.end && !log.under_way_since) {
      operations.add(std::move(*log.end));
      at = logs_.erase(at);
    } else {
      ++at;
    }
  }
  return turn;
}

void ClaimLogs::send_chunk(Token token, Log& log, MonoTime now, OperationQueue& operations,
                           Turn& turn) {
  const std::uint64_t unsent = log.buffer.unsent_bytes();
  if (log.under_way_since || unsent == 0) return;
  if (!log.end && unsent < kLogChunkBytesMax && now < log.send_at) {
    turn.next = std::min(turn.next, log.send_at);
    return;
  }
  const LogBuffer::Chunk& chunk = log.buffer.take();
  PendingOperation operation{{.kind = OperationKind::kOutput,
                              .task = log.task,
                              .token = token,
                              .log_length = chunk.length,
                              .log_offset = chunk.offset}};
  operation.bytes = encode_log_chunk(chunk.offset, chunk.runs);
  operations.add(std::move(operation));
  log.under_way_since = now;
}

void ClaimLogs::release_writers(Log& log, MonoTime now, Turn& turn) {
  if (log.writers.empty()) return;
  if (log.under_way_since && log.buffer.unsent_bytes() >= kLogBacklogMax) {
    if (const MonoTime until = *log.under_way_since + kLogWriterPatience; now < until) {
      turn.next = std::min(turn.next, until);
      return;
    }
  }
  std::ranges::move(std::exchange(log.writers, {}), std::back_inserter(turn.ready));
}

void ClaimLogs::abandon(std::vector<OperationCallback>& callbacks) {
  for (auto& [token, log] : std::exchange(logs_, {})) {
    std::ranges::move(log.writers, std::back_inserter(callbacks));
    if (log.end && log.end->done) callbacks.push_back(std::move(log.end->done));
  }
}

}  // namespace baton::client
