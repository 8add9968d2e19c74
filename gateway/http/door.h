// Door: the HTTP side of one daemon, from the bytes of its connections to the client library.
//
// It uses no sockets (asio_port.h has them), so the simulation can run it unchanged. Everything
// runs on the node's loop.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "common/base/limits.h"
#include "common/base/logger.h"
#include "common/base/loop.h"
#include "common/net/transport.h"
#include "gateway/byte_stream.h"

namespace baton::http {

// One line of /readyz.
struct ReadyCheck {
  std::string name;     // "center"
  std::string problem;  // empty if the check passes
};

// The manager that a door is a client of.
struct OwnManager {
  Transport& transport;  // reaches `address` without a socket (common/net/local_transport.h)
  Address address;
  std::uint64_t seed = 0;  // for the door's clients; must not be 0
  std::size_t payload_bytes_max = kPayloadBytesDefaultMax;
};

struct DoorOptions {
  std::vector<std::string> names = {};    // allowed in Host, besides addresses and localhost
  std::vector<std::string> origins = {};  // allowed to use the API: "https://app.example"
  std::size_t connections_max = 4096;
  std::function<std::vector<ReadyCheck>()> checks = {};  // the door adds "draining" itself
  std::function<std::string()> metrics = {};             // in the text format of Prometheus
  std::optional<OwnManager> manager = {};                // if unset, only health and metrics
};

struct DoorCounts {
  std::size_t connections = 0;
  std::uint64_t responses[5] = {};  // 1xx to 5xx
};

class Door {
 public:
  // The loop and the logger must outlive the door. Returns invalid_argument for a malformed name or
  // origin.
  static Result<std::unique_ptr<Door>> open(Loop& loop, Logger& logger, DoorOptions options);
  virtual ~Door() = default;

  virtual void accept(std::shared_ptr<ByteStream> stream) = 0;
  [[nodiscard]] virtual DoorCounts counts() const = 0;

  // Makes /readyz return 503. All other requests are still served.
  virtual void announce_drain() = 0;
  // Ends waits and streams, answers open requests and closes. Calls `done` within 3 s.
  virtual void close(Closure done) = 0;
};

}  // namespace baton::http
