// AsioTransport implements Transport over TCP.
//
// Each read delivers all frames that it completes, and the frames queued in one loop turn go out in
// one write. An idle connection holds no buffer. A connection is closed if a frame stays incomplete
// for 10 s plus 1 s per 256 KiB received.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "common/base/logger.h"
#include "common/net/asio_loop.h"
#include "common/net/transport.h"

namespace baton {

struct AsioShared;

struct AsioTransportOptions {
  Duration frame_timeout = std::chrono::seconds(10);  // time allowed to complete a frame
  // Received bytes extend frame_timeout at this rate. A 16 MiB frame may take a minute on a slow
  // link, but a trickle of bytes gains almost nothing.
  std::size_t frame_bytes_per_second = std::size_t{256} << 10;
  Duration close_flush = std::chrono::seconds(1);  // how long close() tries to send what is queued
  // The pause after a failed accept (out of descriptors) or while at the socket limit.
  Duration accept_backoff = std::chrono::milliseconds(100);
  // Limits the bytes of unfinished frames across all connections. The connection that exceeds it is
  // closed.
  std::size_t receive_bytes_max = std::size_t{256} << 20;
  // If an address has not answered within this time, the name's next address is tried in parallel.
  Duration next_address_after = std::chrono::milliseconds(250);
  // Resolves a name to at least one numeric address, or returns an error. It runs on its own thread
  // and may block (see asio_lookup.h). If empty, the system resolver is used.
  std::function<Result<std::vector<std::string>>(const std::string& host)> lookup = {};
};

class AsioTransport : public Transport {
 public:
  // `loop` and `logger` outlive the transport; connections and listeners may outlive it.
  AsioTransport(AsioLoop& loop, Logger& logger, AsioTransportOptions options = {});
  ~AsioTransport() override;
  AsioTransport(const AsioTransport&) = delete;
  AsioTransport& operator=(const AsioTransport&) = delete;

  void connect(const Address& address, Duration timeout,
               std::function<void(Result<ConnectionPtr>)> done) override;
  Result<std::unique_ptr<Listener>> listen(const Address& address,
                                           std::function<void(ConnectionPtr)> on_accept) override;

  // Stops accepting while this many sockets are open, including closing ones, to leave descriptors
  // for other uses. New connections wait in the kernel's backlog. The default is unlimited.
  void set_sockets_max(std::size_t sockets);

 private:
  std::shared_ptr<AsioShared> shared_;
};

}  // namespace baton
