#include "gateway/amqp/channel/transactions.h"

#include <memory>

namespace baton::amqp {
namespace {

Refusal not_transactional() { return {Code::kPreconditionFailed, "channel is not transactional"}; }

}  // namespace

Refusal Transactions::on(const TxSelect&) {
  if (publishing_.has_confirms())
    return {Code::kPreconditionFailed, "cannot switch from confirm to tx mode"};
  channel_.is_transactional = true;
  return channel_.send(TxSelectOk());
}

Refusal Transactions::on(const TxCommit&) {
  if (!channel_.is_transactional) return not_transactional();
  is_committing_ = true;
  publishing_.commit(after_all([this, ticket = channel_.connection.pending.ticket()] {
    consuming_.commit(after_all([this, ticket] {
      is_committing_ = false;
      return channel_.send(TxCommitOk());
    }));
    return Refusal();
  }));
  return {};
}

Refusal Transactions::on(const TxRollback&) {
  if (!channel_.is_transactional) return not_transactional();
  publishing_.roll_back();
  consuming_.roll_back();
  return channel_.send(TxRollbackOk());
}

std::function<void(const Status&)> Transactions::after_all(const std::function<Refusal()>& step) {
  const auto outcome = std::make_shared<Status>();
  const Closure done = channel_.then([outcome, step]() -> Refusal {
    if (outcome->ok()) return step();
    return {Code::kPreconditionFailed, "partial tx completion: " + outcome->message()};
  });
  const Ticket parts(nullptr, [&loop = channel_.broker.loop, done](void*) { loop.post(done); });
  return [outcome, parts](const Status& status) {
    if (!status.ok()) *outcome = status;
  };
}

}  // namespace baton::amqp
