// Transactions: the methods of the class `tx`.
//
// They are as weak as RabbitMQ's: publishes and acks wait for the commit, but a failure in the middle of
// that leaves some of them done. The publishes go first, so such a failure can repeat work but not lose it.
#pragma once

#include "gateway/amqp/channel/consuming.h"
#include "gateway/amqp/channel/publishing.h"

namespace baton::amqp {

class Transactions {
 public:
  Transactions(ChannelState& channel, Publishing& publishing, Consuming& consuming)
      : channel_(channel), publishing_(publishing), consuming_(consuming) {}

  Refusal on(const TxSelect& method);
  Refusal on(const TxCommit& method);
  Refusal on(const TxRollback& method);
  [[nodiscard]] bool is_committing() const { return is_committing_; }

 private:
  // Returns a callback for the outcome of each part. Once all its copies are gone, `step` runs, or the
  // channel closes if a part has failed.
  std::function<void(const Status&)> after_all(const std::function<Refusal()>& step);

  ChannelState& channel_;
  Publishing& publishing_;
  Consuming& consuming_;
  bool is_committing_ = false;
};

}  // namespace baton::amqp
