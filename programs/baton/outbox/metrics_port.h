// MetricsPort: serves a relay's /metrics and health checks over HTTP.
#pragma once

#include <memory>

#include "common/base/logger.h"
#include "common/base/status.h"
#include "common/net/asio_loop.h"
#include "common/net/transport.h"
#include "gateway/http/door.h"
#include "programs/baton/outbox/relay.h"

namespace baton::outbox {

class MetricsPort {
 public:
  // The loop, the logger and the relay must outlive the port. Returns the address that it listens on.
  Result<Address> open(AsioLoop& loop, Logger& logger, const Address& address, const Relay& relay);

 private:
  std::unique_ptr<http::Door> door_;
  std::unique_ptr<Listener> port_;  // Declared last, because it calls the door.
};

}  // namespace baton::outbox
