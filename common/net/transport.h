// Transport: the interface for connections that carry whole frames.
//
// Daemons use asio_transport.h, and the simulator has its own implementation. All calls and
// callbacks happen on the node's loop. Frames are verified (frame.h) before delivery, and an
// invalid one closes the connection.
#pragma once

#include <compare>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <google/protobuf/message_lite.h>

#include "proto/broker.pb.h"

#include "common/base/loop.h"
#include "common/base/status.h"

namespace baton {

// HOST:PORT. Listening on port 0 picks any free port.
struct Address {
  std::string host;
  std::uint16_t port = 0;

  [[nodiscard]] std::string to_string() const;
  [[nodiscard]] bool is_loopback() const;  // without a lookup: 127.x.y.z, ::1, localhost
  // Returns true for a wildcard address, which only a listener can use: 0.0.0.0, ::, or another
  // spelling such as 0.
  [[nodiscard]] bool is_any() const;
  friend bool operator==(const Address&, const Address&) = default;
};
// Parses "127.0.0.1:7101", "[::1]:7101" or "host:7101". Returns invalid_argument otherwise.
Result<Address> parse_address(std::string_view text);
// Also refuses what nobody can connect to: a wildcard, and port 0.
Result<Address> parse_center_address(std::string_view text);
// Parses a non-empty, comma-separated list.
Result<std::vector<Address>> parse_addresses(std::string_view text);

// What a daemon asks of the other end of its links. Each field is a flag.
struct Protection {
  bool tls = false;
  bool tls_optional = false;
  bool auth = false;
  bool doors_take_tls_1_2 = true;  // All other links need 1.3.

  // Returns true if strangers may reach its ports.
  [[nodiscard]] bool is_complete() const { return tls && !tls_optional && auth; }
};

// What a client has shown to log in. Either may be empty.
struct Shown {
  std::string secret_hash = {};
  // The name in a certificate of a user of this cluster. For any other, its URI, which is no name.
  std::string certified = {};
  // Set by a door in this process that checks the caller's rights itself, on names of its own.
  bool checked_by_door = false;

  friend auto operator<=>(const Shown&, const Shown&) = default;
};

// A received frame. The views are valid only inside the callback.
struct Frame {
  v1::FrameType type = v1::FRAME_NONE;
  std::uint64_t request_id = 0;
  std::string_view metadata;
  std::string_view payload;
};

// A stream of frames, kept alive by its users. It does nothing after on_closed. Dropping the last
// reference closes it without a callback, and gracefully only if close() was called first.
class Connection {
 public:
  struct Events {
    std::function<void(const Frame&)> on_frame;
    // Called exactly once, never inside a call to this connection.
    std::function<void(const Status&)> on_closed;
    // Optional. Called when bytes_queued() has dropped, never inside a call to this connection. A
    // transport that never queues need not call it.
    std::function<void()> on_writable = {};
  };

  virtual ~Connection() = default;

  // Starts delivering frames. Call it once, before sending.
  virtual void start(Events events) = 0;

  // Queues a frame, copying `payload`. Frames are sent in order, with one write per loop turn. Does
  // nothing after close.
  virtual void send(v1::FrameType type, std::uint64_t request_id,
                    const google::protobuf::MessageLite& metadata,
                    std::span<const std::string_view> payload = {}) = 0;

  // Tries briefly to flush the queue, then closes. on_closed receives `reason`.
  virtual void close(Status reason) = 0;

  // Returns the bytes that the kernel has not taken yet. Owners use it to detect a slow reader.
  [[nodiscard]] virtual std::size_t bytes_queued() const = 0;
  // Returns the total bytes received, including partial frames, which shows progress during a large
  // frame. A transport that moves only whole frames may return 0.
  [[nodiscard]] virtual std::uint64_t bytes_received() const { return 0; }
  // Stops reading, for backpressure. Frames that are already buffered may still be delivered.
  virtual void pause_reading() = 0;
  virtual void resume_reading() = 0;
  // Sets the limit for incoming frames, excluding the header. It starts at 4 KiB, for HELLO.
  virtual void set_frame_bytes_max(std::size_t bytes) = 0;

  [[nodiscard]] virtual std::string remote_address() const = 0;  // HOST:PORT, for logs

  // Returns unauthenticated unless the transport's Protection lets the other end act in `role`. A
  // daemon must also have `name`, if one is given. On an encrypted link it has then proven both.
  virtual Status admit(v1::Role /*role*/, std::optional<std::string_view> /*name*/) { return {}; }
  [[nodiscard]] virtual bool is_encrypted() const { return false; }
  // Returns what the link itself shows of a client, without its HELLO.
  [[nodiscard]] virtual Shown shown() const { return {}; }
  // Returns true if the other end is in this process, as a gateway is.
  [[nodiscard]] virtual bool is_in_process() const { return false; }
};
using ConnectionPtr = std::shared_ptr<Connection>;

class Listener {
 public:
  virtual ~Listener() = default;                      // stops accepting
  [[nodiscard]] virtual Address address() const = 0;  // with the port that was actually bound
};

class Transport {
 public:
  virtual ~Transport() = default;

  // `done` gets the connection, or unavailable / deadline_exceeded, or unauthenticated if the other
  // end's certificate does not pass. Never called inside connect().
  virtual void connect(const Address& address, Duration timeout,
                       std::function<void(Result<ConnectionPtr>)> done) = 0;

  // Returns unavailable if the port is taken or the address is not local.
  virtual Result<std::unique_ptr<Listener>> listen(
      const Address& address, std::function<void(ConnectionPtr)> on_accept) = 0;

  [[nodiscard]] virtual Protection protection() const { return {}; }
};

}  // namespace baton
