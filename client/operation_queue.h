// OperationQueue: the operations of a session that have no answer yet, numbered without gaps (R11).
//
// An operation is repeated, under its number, on every connection until it is answered. Values
// only.
#pragma once

#include <cstddef>
#include <deque>
#include <set>
#include <string>
#include <vector>

#include "client/consumer.h"
#include "common/base/ids.h"
#include "common/base/operation.h"
#include "common/base/time.h"

namespace baton::client {

// An operation, with everything that the client keeps until it is answered.
struct PendingOperation : Operation {
  OperationCallback done{};
  std::string bytes{};  // The payload: an ack's result, a nack's reason or a save's checkpoint.
  std::string content_type{};  // Describes an ack's result.
  Status instead{};            // If set, `done` receives this error in place of success.

  bool answered = false;
  bool sent = false;         // It was sent at least once.
  bool anticipated = false;  // The ledger will raise our credit when it accepts this operation.
  MonoTime sent_at{};        // When it was last sent.
};

class OperationQueue {
 public:
  // Gives it the next number.
  PendingOperation& add(PendingOperation operation);

  // Null when it is answered, or was never there.
  [[nodiscard]] PendingOperation* find(OpSeq seq);

  // Marks it answered and moves answered_through() on. References to it end.
  PendingOperation take_answered(OpSeq seq);

  // A new connection: everything without an answer is to be sent again. Returns how many of those
  // had been sent before.
  std::size_t send_all_again();
  // The answer asked for patience, or the request was lost.
  void send_again(OpSeq seq);

  // The next ones to send, in order, at most `items_max` and, from the second on, within
  // `bytes_max` of payload and what a frame's metadata may have. They count as sent from now on.
  std::vector<PendingOperation*> take_to_send(std::size_t items_max, std::size_t bytes_max,
                                              MonoTime now);
  [[nodiscard]] bool has_to_send() const { return !to_send_.empty(); }

  // We have the answers of all up to this one.
  [[nodiscard]] OpSeq answered_through() const { return OpSeq(first_.value() - 1); }
  [[nodiscard]] bool empty() const { return operations_.empty(); }
  // True while the ledger can remember the outcome of one more.
  [[nodiscard]] bool may_send(OpSeq seq) const;
  // Our statement of credit may have met these in either order: none of them is anticipated any
  // more.
  void forget_anticipation();
  // Claims that are given back unstarted, without an answer so far.
  [[nodiscard]] std::vector<Token> unstarted() const;
  // The callbacks of all that are unanswered, which then are forgotten.
  std::vector<OperationCallback> abandon();

 private:
  OpSeq first_{1};                           // of operations_.front()
  std::deque<PendingOperation> operations_;  // dense from first_; the front has no answer
  std::set<OpSeq> to_send_;
};

}  // namespace baton::client
