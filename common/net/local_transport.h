// LocalTransport: a Transport on which a node reaches its own server without a socket.
//
// It stands in front of another transport. Listening listens there; connecting to the address of one
// of these listeners makes a pair of connections in memory, and every other address is passed on.
#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "common/net/transport.h"

namespace baton {

class LocalTransport final : public Transport {
 public:
  // Both outlive it.
  LocalTransport(Loop& loop, Transport& outer) : loop_(loop), outer_(outer) {}

  void connect(const Address& address, Duration timeout,
               std::function<void(Result<ConnectionPtr>)> done) override;
  Result<std::unique_ptr<Listener>> listen(const Address& address,
                                           std::function<void(ConnectionPtr)> on_accept) override;

 private:
  struct Port {
    Address address;
    std::weak_ptr<std::function<void(ConnectionPtr)>> on_accept;  // gone with its listener
  };

  Loop& loop_;
  Transport& outer_;
  std::vector<Port> ports_;
};

}  // namespace baton
