// AsioSocket: a TCP connection as plain bytes, with or without TLS beneath. Frames and doors use it.
//
// It reads without a large buffer of its own, and without changing the socket's registration with
// epoll, which Asio does for every async_wait. It keeps a small read pending, and takes longer input
// into a buffer that many sockets share.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <limits>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <boost/asio/ip/tcp.hpp>

#include "common/base/logger.h"
#include "common/net/asio_lookup.h"
#include "common/net/asio_loop.h"
#include "common/net/asio_transport_options.h"
#include "common/net/tls/tls.h"
#include "common/net/tls/tls_filter.h"

namespace baton {

// State shared by all connections of one transport or door.
struct AsioShared {
  static constexpr std::size_t kReadBytes = std::size_t{256} << 10;

  AsioShared(AsioLoop& loop_in, Logger& logger_in, AsioTransportOptions options_in)
      : loop(loop_in),
        logger(logger_in),
        options(std::move(options_in)),
        lookup(std::make_shared<AsioLookup>(loop, options.lookup, options.recall_after)),
        read_buffer(kReadBytes) {}

  AsioLoop& loop;
  Logger& logger;
  const AsioTransportOptions options;
  const std::shared_ptr<AsioLookup> lookup;
  std::shared_ptr<Tls> tls;  // null without TLS
  bool is_door = false;      // an HTTP or AMQP port
  // Set at a port that must stay open to probes when it has run out of sockets. It ends a socket
  // that is only waiting to be closed, and returns false if there is none.
  std::function<bool()> end_lingering_socket;
  std::vector<char> read_buffer;          // valid inside one read callback
  std::vector<char> decrypted;            // the same; empty until TLS needs it
  std::vector<std::string> send_buffers;  // empty, and not in use by a stream
  std::size_t send_buffer_bytes = 0;      // their capacity
  std::size_t receive_bytes = 0;          // buffered bytes of unfinished frames
  std::size_t sockets = 0;                // open sockets, including those that are closing
  std::size_t sockets_max = std::numeric_limits<std::size_t>::max();
  bool stopped = false;  // the transport is gone: no new connections are delivered
};

class AsioSocket {
 public:
  // REQUIRES: `socket` is connected.
  AsioSocket(std::shared_ptr<AsioShared> shared, boost::asio::ip::tcp::socket socket);
  ~AsioSocket() { close(); }
  AsioSocket(const AsioSocket&) = delete;
  AsioSocket& operator=(const AsioSocket&) = delete;

  // For options, waits and the handshake.
  [[nodiscard]] boost::asio::ip::tcp::socket& tcp() { return socket_; }
  [[nodiscard]] const std::shared_ptr<AsioShared>& shared() const { return shared_; }
  [[nodiscard]] std::string remote_address() const;  // "1.2.3.4:5", "[::1]:5" or "unknown"

  // Sends all later bytes through `filter`. REQUIRES: it is established, and its output was sent.
  void secure(std::unique_ptr<TlsFilter> filter) { filter_ = std::move(filter); }
  [[nodiscard]] bool is_encrypted() const { return filter_ != nullptr; }
  // See Connection::admit().
  Status admit(v1::Role role, std::optional<std::string_view> name);
  [[nodiscard]] Shown shown() const;

  // Calls `ready` once there is input or an error, never inside this call. `ready` must keep the
  // socket alive. Input that it does not take is kept. Does nothing if a wait is under way.
  template <typename Ready>
  void await(Ready ready) {
    if (std::exchange(awaiting_, true)) return;
    // One read per turn: a busy socket must not keep the others, or its own answers, waiting.
    shared_->loop.post_send([this, ready = std::move(ready)]() mutable {
      auto done = [this, ready = std::move(ready)] {
        awaiting_ = false;
        ready();
      };
      if (head_bytes_ > 0 || error_) return shared_->loop.post(std::move(done));
      socket_.async_read_some(boost::asio::buffer(head_),
                              [this, done = std::move(done)](const boost::system::error_code& error,
                                                             std::size_t bytes) {
                                error_ = error;
                                head_bytes_ = bytes;
                                done();
                              });
    });
  }

  // For `ready`: returns the input, which is valid until `ready` returns. If it is empty, the input
  // has ended, or failed, or a TLS record is not whole yet. Long input may go to `room` instead of
  // the shared buffer, if there is enough of it.
  std::string_view take(std::span<char> room = {});
  [[nodiscard]] bool has_ended() const { return error_ == boost::asio::error::eof; }
  [[nodiscard]] bool has_failed() const { return error_ && !has_ended(); }
  // Returns why reading has failed, or else why writing got `error`.
  [[nodiscard]] Status failure(const boost::system::error_code& error = {}) const;
  [[nodiscard]] std::uint64_t bytes_received() const { return bytes_received_; }

  // Returns how many bytes have left; if not all, `error` may be would_block. The next call must
  // begin with the others, because some of them may be encrypted already.
  std::size_t write_some(std::string_view bytes, boost::system::error_code& error);
  // Tells the other end that nothing follows. REQUIRES: all bytes have left.
  void end_sending();
  void close();

 private:
  std::string_view take_raw(std::span<char> room);
  std::size_t write_encrypted(std::string_view bytes, boost::system::error_code& error);
  void end_tls();

  const std::shared_ptr<AsioShared> shared_;
  boost::asio::ip::tcp::socket socket_;
  std::unique_ptr<TlsFilter> filter_;
  std::array<char, 1024> head_{};
  std::size_t head_bytes_ = 0;
  std::uint64_t bytes_received_ = 0;
  std::size_t encrypted_ = 0;  // the plain bytes that the filter's output stands for
  boost::system::error_code error_;
  Status tls_failure_;
  bool awaiting_ = false;
  bool admitted_plain_ = false;
};
using AsioSocketPtr = std::unique_ptr<AsioSocket>;

}  // namespace baton
