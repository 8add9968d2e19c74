// BearerOperations: batches the operations of all bearers of one client over one session.
//
// The session has no name and never claims tasks. An operation is resent after a lost connection,
// but never after an answer: the callers are independent, and one that keeps failing must not fill
// the shared window. Use only on the loop thread.
#pragma once

#include <cstddef>
#include <deque>
#include <functional>
#include <optional>
#include <utility>

#include "client/bearer/bearer_link.h"
#include "client/consumer/operation_queue.h"
#include "client/consumer/operation_sender.h"

namespace baton::client {

class BearerOperations {
 public:
  // Receives each callback with its result, and must run it later.
  using Answered = std::function<void(OperationCallback, OperationResult)>;

  BearerOperations(BearerEnvironment& environment, Answered answered);

  // Fails with retry_later if too many operations are unanswered, and with unavailable after 10 s
  // without an answer.
  void submit(PendingOperation operation);
  // Releases a claim that no caller has seen. There is no timeout.
  void give_back(const Delivery& delivery);

 private:
  void connect();
  Status on_frame(const Frame& frame);
  void finish(OpSeq seq, OperationResult result);
  void turn();
  void expire(MonoTime now);
  void send(MonoTime now);

  BearerEnvironment& env_;
  const Answered answered_;
  const Uuid session_;
  std::optional<BearerLink> link_;  // Unset while idle.
  MonoTime heard_at_{};             // The ledger's last answer, or when the link was made.
  OperationQueue queue_;
  std::size_t bytes_ = 0;                             // Payload bytes in queue_.
  std::deque<std::pair<MonoTime, OpSeq>> deadlines_;  // Sorted; may include answered ones.
  OperationSender sender_;
  TurnTimer turns_;
};

}  // namespace baton::client
