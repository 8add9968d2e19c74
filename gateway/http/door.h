// Door: the HTTP side of one daemon, from the bytes of its connections to the client library.
//
// It knows no socket, so that the simulation runs it as the daemons do (asio_port.h has the sockets).
// All on the node's loop.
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
  std::string problem;  // a sentence; empty: all is well
};

// The manager that a door is a client of.
struct OwnManager {
  Transport& transport;  // reaches `address` without a socket (common/net/local_transport.h)
  Address address;
  std::uint64_t seed = 0;  // of the door's clients; not 0
  std::size_t payload_bytes_max = kPayloadBytesDefaultMax;
};

struct DoorOptions {
  std::vector<std::string> names = {};    // that Host may have, beside addresses and localhost
  std::vector<std::string> origins = {};  // whose pages may use the API: "https://app.example"
  std::size_t connections_max = 4096;
  std::function<std::vector<ReadyCheck>()> checks = {};  // the door adds "draining" itself
  std::function<std::string()> metrics = {};             // in the text format of Prometheus
  std::optional<OwnManager> manager = {};                // none: only health and metrics
};

struct DoorCounts {
  std::size_t connections = 0;
  std::uint64_t responses[5] = {};  // 1xx to 5xx
};

class Door {
 public:
  // What is referred to outlives the door. invalid_argument: a name or an origin that is none.
  static Result<std::unique_ptr<Door>> open(Loop& loop, Logger& logger, DoorOptions options);
  virtual ~Door() = default;

  virtual void accept(std::shared_ptr<ByteStream> stream) = 0;
  [[nodiscard]] virtual DoorCounts counts() const = 0;

  // /readyz says 503 from now on, and everything is still served.
  virtual void announce_drain() = 0;
  // Ends waits and streams, answers what was asked, closes. `done` comes within 3 s.
  virtual void close(Closure done) = 0;
};

}  // namespace baton::http
