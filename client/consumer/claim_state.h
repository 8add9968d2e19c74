// Claim::State: the state that all copies of a Claim share. Any thread may use it; operations are
// posted to the consumer's loop.
#pragma once

#include <memory>
#include <optional>

#include "client/consumer.h"
#include "client/consumer/operation_queue.h"
#include "client/threads.h"

namespace baton::client {

using OperationInbox = Inbox<PendingOperation>;

class Claim::State {
 public:
  State(Delivery&& delivery, std::shared_ptr<OperationInbox> consumer)
      : delivery_(std::move(delivery)), consumer_(std::move(consumer)) {}
  // Releases the claim if it is still open.
  ~State();
  State(const State&) = delete;
  State& operator=(const State&) = delete;

  [[nodiscard]] const Delivery& delivery() const { return delivery_; }

  // Fills in task and token and passes the operation to the consumer. The operation fails with
  // conflict if the claim has already ended.
  void operate(PendingOperation&& operation);

  // Lets the consumer end the claim in place of the handler. Returns false if it has already ended.
  bool end() { return ended_.set(); }
  // Marks the claim as lost. The first known cause is kept.
  void set_superseded(std::optional<LostCause> cause) {
    if (cause) cause_.set(static_cast<int>(*cause));
    superseded_.set();
  }
  [[nodiscard]] bool superseded() const { return superseded_.is_set(); }
  [[nodiscard]] std::optional<LostCause> lost_cause() const {
    const int cause = superseded() ? cause_.get() : 0;
    return cause == 0 ? std::nullopt : std::optional(static_cast<LostCause>(cause));
  }

 private:
  const Delivery delivery_;
  const std::shared_ptr<OperationInbox> consumer_;
  Flag ended_;
  Flag superseded_;
  SetOnce cause_;  // a LostCause
};

}  // namespace baton::client
