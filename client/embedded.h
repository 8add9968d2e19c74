// A Client that runs on an existing loop and transport, for the simulator, `baton dev` and tests.
// This header is not installed.
//
// Call such a client only on that loop, and never use the blocking overloads. Backpressure::kWait
// behaves like kRefuse. Destroying a producer or consumer stops it immediately.
#pragma once

#include <functional>
#include <memory>

#include "client/baton.h"
#include "common/base/logger.h"
#include "common/base/loop.h"
#include "common/net/transport.h"

namespace baton::client {

// The referenced objects must outlive the client.
struct EmbeddedContext {
  Loop& loop;
  Transport& transport;
  Logger& logger;
  // Is told each manager that was passed over because another answered first.
  std::function<void(const Address&)> on_silent = {};
};

// Returns the same errors as Client::open. REQUIRES: options.seed is not 0.
Result<std::unique_ptr<Client>> open_embedded(const EmbeddedContext& context,
                                              ClientOptions options);

}  // namespace baton::client
