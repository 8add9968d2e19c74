// BearerOperations: the operations of all bearers of one client, batched over one session (R11).
//
// The session has no name and never claims. An operation is repeated when its connection is lost, and
// never after an answer: the callers are strangers to each other, and one that keeps failing must not
// fill the window of all. On the loop only.
#pragma once

#include <cstddef>
#include <deque>
#include <functional>
#include <optional>
#include <utility>

#include "client/bearer_link.h"
#include "client/operation_queue.h"
#include "client/operation_sender.h"

namespace baton::client {

class BearerOperations {
 public:
  // Gets each callback with its result, to run it later.
  using Answered = std::function<void(OperationCallback, OperationResult)>;

  BearerOperations(BearerEnvironment& environment, Answered answered);

  // retry_later: too many have no answer yet. unavailable: none came within 10 s.
  void submit(PendingOperation operation);
  // Nobody has seen it. This is tried for as long as it takes.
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
  std::optional<BearerLink> link_;  // while it is in use
  MonoTime heard_at_{};             // of the ledger; or when the link was made
  OperationQueue queue_;
  std::size_t bytes_ = 0;                             // in queue_
  std::deque<std::pair<MonoTime, OpSeq>> deadlines_;  // in order; some have their answer
  OperationSender sender_;
  TurnTimer turns_;
};

}  // namespace baton::client
