// GuardedTransport: lets a client send tasks only while a condition holds.
//
// When a frozen relay wakes up, its producers may run before the timer that ends its lease. They would
// send rows that another relay finished long ago. So the lease is checked for each frame with tasks.
#pragma once

#include <functional>
#include <memory>
#include <utility>

#include "common/net/transport.h"

namespace baton::outbox {

class GuardedTransport : public Transport {
 public:
  // A connection closes instead of sending tasks while `may_produce` returns false.
  GuardedTransport(Transport& inner, std::function<bool()> may_produce)
      : inner_(inner), may_produce_(std::move(may_produce)) {}

  void connect(const Address& address, Duration timeout,
               std::function<void(Result<ConnectionPtr>)> done) override;
  Result<std::unique_ptr<Listener>> listen(const Address& address,
                                           std::function<void(ConnectionPtr)> on_accept) override {
    return inner_.listen(address, std::move(on_accept));
  }
  [[nodiscard]] Protection protection() const override { return inner_.protection(); }

 private:
  Transport& inner_;
  const std::function<bool()> may_produce_;
};

}  // namespace baton::outbox
