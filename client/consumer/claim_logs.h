// ClaimLogs: decides when the logs of a session's claims are sent. Does no I/O.
//
// A claim has at most one chunk under way, so chunks reach the ledger in order. The operation that
// ends a claim waits here until the last chunk is confirmed. A claim that writes nothing has no entry.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "client/consumer/log_buffer.h"
#include "client/consumer/operation_queue.h"

namespace baton::client {

class ClaimLogs {
 public:
  [[nodiscard]] bool empty() const { return logs_.empty(); }
  [[nodiscard]] bool has(Token token) const { return logs_.contains(token); }
  // Takes the operation of a Claim::write_log() on a task of `queue`.
  void write(PendingOperation text, const std::string& queue, MonoTime now);
  // Takes the operation that ends a claim. REQUIRES: has(operation.token).
  void end_with(PendingOperation operation);
  // Takes the final answer to a chunk. After an error the claim's further text is dropped.
  void answered(Token token, const Status& status);

  // Until a queue's log_bytes is known, the largest possible value is assumed.
  void set_limit(const std::string& queue, std::uint64_t bytes) { limits_[queue] = bytes; }
  // If this is another manager than before, sends everything again: the old one may be dead.
  void attached_at(const std::string& manager);

  struct Turn {
    std::vector<OperationCallback> ready;  // Writers that may go on.
    MonoTime next = MonoTime::max();       // When to call advance() again at the latest.
  };
  // Adds the operations that are due to `operations`.
  Turn advance(MonoTime now, bool attached, OperationQueue& operations);
  // Drops everything, and adds the callbacks that have not run to `callbacks`.
  void abandon(std::vector<OperationCallback>& callbacks);

 private:
  struct Log {
    TaskId task;
    LogBuffer buffer;
    MonoTime send_at{};
    std::optional<MonoTime> under_way_since;
    bool refused = false;
    std::vector<OperationCallback> writers;
    std::optional<PendingOperation> end;
  };

  static void send_chunk(Token token, Log& log, MonoTime now, OperationQueue& operations,
                         Turn& turn);
  static void release_writers(Log& log, MonoTime now, Turn& turn);

  std::map<Token, Log> logs_;
  std::map<std::string, std::uint64_t> limits_;
  std::string manager_;
};

}  // namespace baton::client
