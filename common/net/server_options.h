// The limits of a Server, and the counters that show how often they were hit.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "common/base/limits.h"
#include "common/base/time.h"
#include "common/net/transport.h"

namespace baton {

struct ServerOptions {
  Address listen;
  std::string software = "baton";        // Sent in HELLO_OK, for display only.
  std::size_t connections_max = 10'000;  // Counts only finished handshakes.
  std::size_t peers_beyond_max = 0;      // So many more are taken from managers and their copies.
  std::size_t handshakes_max = 1024;     // Beyond this, the oldest unfinished one is closed.
  Duration hello_timeout = std::chrono::seconds(5);
  std::uint64_t payload_bytes_max = kPayloadBytesDefaultMax;
  std::size_t frame_bytes_max = kPayloadBytesDefaultMax + kFrameMetadataBytesMax;
  // A client's metadata has its own limit, because parsing can take many times its size in memory.
  std::size_t client_metadata_bytes_max = kFrameMetadataBytesMax;
  std::size_t headers_bytes_max = 0;  // PRODUCE may have so much more metadata.
  // Limits on unread output. Above the soft limit the server stops reading from the connection.
  // Above the hard limit plus one frame it closes the connection.
  std::size_t queue_bytes_soft = std::size_t{1} << 20;
  std::size_t queue_bytes_hard = std::size_t{8} << 20;
  // A connection that reads none of its pending output for this long is closed.
  Duration stalled_after = std::chrono::seconds(10);
  int unparsable_max = 3;  // This many malformed requests close a connection.
  Duration drain_flush = std::chrono::seconds(2);  // How long drain() waits for output to be read.
};

// All counters except `open` and `handshaking` only grow.
struct ServerCounters {
  std::uint64_t accepted = 0;
  std::uint64_t open = 0;  // Connections that finished the handshake.
  std::uint64_t handshaking = 0;
  std::uint64_t frames_in = 0;
  std::uint64_t frames_out = 0;
  // Closed connections, by cause.
  std::uint64_t closed_foreign_protocol = 0;  // Wrong magic, HTTP or TLS.
  std::uint64_t closed_bad_frame = 0;
  std::uint64_t closed_too_large = 0;
  std::uint64_t closed_version = 0;
  std::uint64_t closed_hello_timeout = 0;
  std::uint64_t closed_handshakes_full = 0;
  std::uint64_t closed_connections_full = 0;
  std::uint64_t closed_before_hello = 0;  // A request arrived before HELLO.
  std::uint64_t closed_second_hello = 0;
  std::uint64_t closed_refused = 0;  // By Connection::admit() or ServerHandler::on_hello().
  std::uint64_t closed_unparsable = 0;
  std::uint64_t closed_slow_reader = 0;
  std::uint64_t closed_by_handler = 0;
  std::uint64_t closed_draining = 0;
  std::uint64_t closed_by_other_end = 0;
  std::uint64_t unknown_types = 0;
  std::uint64_t unparsable_requests = 0;
};

}  // namespace baton
