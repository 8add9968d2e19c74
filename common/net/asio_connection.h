// AsioStream: one TCP connection of AsioTransport. AsioConnection is the handle that owners hold.
//
// Input and output use buffers of the whole transport, so an idle connection costs little memory.
// Frames sent during one loop turn go out in a single write at the end of the turn.
#pragma once

#include <cstddef>
#include <cstdint>
#include <limits>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <boost/asio/ip/tcp.hpp>

#include "common/base/logger.h"
#include "common/net/asio_lookup.h"
#include "common/net/asio_loop.h"
#include "common/net/asio_reader.h"
#include "common/net/asio_transport_options.h"
#include "common/net/frame.h"
#include "common/net/transport.h"

namespace baton {

// State shared by all connections of one transport.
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
  std::vector<char> read_buffer;          // valid inside one read callback
  std::vector<std::string> send_buffers;  // empty, and not in use by a stream
  std::size_t send_buffer_bytes = 0;      // their capacity
  std::size_t receive_bytes = 0;          // buffered bytes of unfinished frames
  std::size_t sockets = 0;                // open sockets, including those that are closing
  std::size_t sockets_max = std::numeric_limits<std::size_t>::max();
  bool stopped = false;  // the transport is gone: no new connections are delivered
};

class AsioStream : public std::enable_shared_from_this<AsioStream> {
 public:
  // REQUIRES: `socket` is connected.
  AsioStream(std::shared_ptr<AsioShared> shared, boost::asio::ip::tcp::socket socket);
  ~AsioStream();

  // See Connection for the contracts.
  void start(Connection::Events events);
  void send(v1::FrameType type, std::uint64_t request_id,
            const google::protobuf::MessageLite& metadata,
            std::span<const std::string_view> payload);
  void close(Status reason);
  void pause_reading() { paused_ = true; }
  void resume_reading();
  void set_frame_bytes_max(std::size_t bytes) { decoder_.set_frame_bytes_max(bytes); }
  // `on_end` is called once, as soon as either side starts to close the connection.
  void set_on_end(Closure on_end) { on_end_ = std::move(on_end); }
  [[nodiscard]] std::size_t bytes_queued() const {
    return pending_.size() + writing_.size() - written_;
  }
  [[nodiscard]] std::uint64_t bytes_received() const { return bytes_received_; }
  [[nodiscard]] const std::string& remote_address() const { return remote_address_; }

  // Called when the owner drops the connection. Suppresses all further callbacks.
  void abandon();

 private:
  enum class State : std::uint8_t {
    kOpen,
    kClosing,    // close() was called; flushing the queue
    kLingering,  // flushed and reported; waiting for the other end to close
    kClosed,
  };

  void wait_readable();
  void on_readable();
  void on_end_of_input();
  void take(std::string_view bytes);
  void account_buffered();
  void watch_unfinished_frame(bool new_frame);
  void check_unfinished_frame();
  [[nodiscard]] MonoTime frame_due() const;

  void schedule_flush();
  void flush();
  void wait_writable();
  void tell_writable();
  void give_back(std::string& buffer);

  // Sends `answer` in response to invalid input, then closes the connection.
  void refuse(const std::string& answer, Status reason);
  void all_is_sent();
  void fail(Status reason);  // closes without flushing
  void shut();
  void leave_open(State state);
  void close_socket();
  void report(Status reason);

  const std::shared_ptr<AsioShared> shared_;
  boost::asio::ip::tcp::socket socket_;
  const std::string remote_address_;
  Connection::Events events_;
  Closure on_end_;
  State state_ = State::kOpen;
  Status reason_;
  bool abandoned_ = false;
  bool reported_ = false;

  AsioReader reader_{shared_->loop, socket_, shared_->read_buffer};
  FrameDecoder decoder_;
  std::uint64_t bytes_received_ = 0;
  std::uint64_t frames_received_ = 0;
  std::size_t buffered_ = 0;  // this stream's share of shared_->receive_bytes
  bool paused_ = false;
  bool input_ended_ = false;  // end of stream was read
  MonoTime unfinished_since_{};
  Loop::TimerId frame_timer_ = 0;

  std::string pending_;      // queued since the last write began
  std::string writing_;      // being written
  std::size_t written_ = 0;  // bytes of writing_ already sent
  bool flush_posted_ = false;
  bool waiting_writable_ = false;
  Loop::TimerId close_timer_ = 0;
};

class AsioConnection final : public Connection {
 public:
  explicit AsioConnection(std::shared_ptr<AsioStream> stream) : stream_(std::move(stream)) {}
  ~AsioConnection() override { stream_->abandon(); }
  AsioConnection(const AsioConnection&) = delete;
  AsioConnection& operator=(const AsioConnection&) = delete;

  void start(Events events) override { stream_->start(std::move(events)); }
  void send(v1::FrameType type, std::uint64_t request_id,
            const google::protobuf::MessageLite& metadata,
            std::span<const std::string_view> payload) override {
    stream_->send(type, request_id, metadata, payload);
  }
  void close(Status reason) override { stream_->close(std::move(reason)); }
  [[nodiscard]] std::size_t bytes_queued() const override { return stream_->bytes_queued(); }
  [[nodiscard]] std::uint64_t bytes_received() const override { return stream_->bytes_received(); }
  void pause_reading() override { stream_->pause_reading(); }
  void resume_reading() override { stream_->resume_reading(); }
  void set_frame_bytes_max(std::size_t bytes) override { stream_->set_frame_bytes_max(bytes); }
  [[nodiscard]] std::string remote_address() const override { return stream_->remote_address(); }

 private:
  const std::shared_ptr<AsioStream> stream_;
};

// "1.2.3.4:5", "[::1]:5".
std::string endpoint_text(const boost::asio::ip::tcp::endpoint& endpoint);

}  // namespace baton
