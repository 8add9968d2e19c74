// OperationQueue: the unanswered operations of a session, numbered without gaps.
//
// An operation is resent on every new connection until it is answered. It keeps its number, so the
// ledger applies it only once. This class does no I/O.
#pragma once

#include <cstddef>
#include <deque>
#include <set>
#include <string>
#include <vector>

#include "client/consumer.h"
#include "client/consumer/slots.h"
#include "common/base/ids.h"
#include "common/base/operation.h"
#include "common/base/time.h"

namespace baton::client {

// An operation, with everything that the client keeps until it is answered.
struct PendingOperation : Operation {
  OperationCallback done{};
  std::string bytes{};  // The payload: an ack's result, a nack's reason or a save's checkpoint.
  std::string content_type{};             // Describes an ack's result.
  Status instead{};                       // If set, `done` receives this error in place of success.
  LogStream stream = LogStream::kStdout;  // From Claim::write_log(): where `bytes` were written.

  bool anticipated = false;  // The ledger will raise our credit when it accepts this operation.
  MonoTime sent_at{};        // When it was last sent.
};

class OperationQueue {
 public:
  // Assigns the next sequence number.
  PendingOperation& add(PendingOperation&& operation);

  // Returns null if the operation is answered or unknown.
  [[nodiscard]] PendingOperation* find(OpSeq seq);

  // Removes the operation, invalidating references to it, and advances answered_through().
  PendingOperation take_answered(OpSeq seq);

  // Call it when `accepted` was answered ok. If it has overtaken saves of its claim, which a manager refused
  // for the moment, they get its checkpoint. Their repetition would otherwise put an older one back.
  void supersede_saves(const PendingOperation& accepted);

  // Schedules all unanswered operations for a new connection. Returns how many had been sent
  // before.
  std::size_t send_all_again();
  // Schedules one operation again, after a retriable error or a lost request.
  void send_again(OpSeq seq);

  // Returns the next batch in order and marks it as sent. The batch has at most `items_max`
  // operations. Unless it has only one, it also stays within `bytes_max` of payload and a frame's
  // metadata limit.
  std::vector<PendingOperation*> take_to_send(std::size_t items_max, std::size_t bytes_max,
                                              MonoTime now);
  [[nodiscard]] bool has_to_send() const { return !again_.empty() || unsent_ < end(); }

  // Returns the number up to which all operations are answered.
  [[nodiscard]] OpSeq answered_through() const { return OpSeq(first_.value() - 1); }
  [[nodiscard]] bool empty() const { return operations_.empty(); }
  // Returns true if the ledger has room to remember this operation's outcome.
  [[nodiscard]] bool may_send(OpSeq seq) const;
  // Returns true if at least `count` sent operations are anticipated.
  [[nodiscard]] bool anticipates(std::size_t count) const;
  // Clears `anticipated` on all sent operations. Call it when they may have reached the ledger
  // either before or after our stated credit.
  void forget_anticipation();
  // Returns the tokens of unanswered releases whose work never started.
  [[nodiscard]] std::vector<Token> unstarted() const;
  // Drops all unanswered operations and returns their callbacks.
  std::vector<OperationCallback> abandon();

 private:
  using Slot = Slots<PendingOperation>::Slot;

  [[nodiscard]] OpSeq end() const { return OpSeq(first_.value() + operations_.size()); }
  void advance_unsent();
  // Returns true if a later save of the same claim is in flight, whose answer may supersede this one.
  [[nodiscard]] bool awaits_later_save(const PendingOperation& operation);

  Slots<PendingOperation> slots_;
  OpSeq first_{1};                // The number of operations_.front(), which is unanswered.
  std::deque<Slot*> operations_;  // Has no gaps. Null once answered.
  OpSeq unsent_{1};               // The first operation that was never sent, or end().
  std::set<OpSeq> again_;         // Earlier operations to send again.
};

}  // namespace baton::client
