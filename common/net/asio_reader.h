// AsioReader reads a socket without a large buffer of its own, and without changing the socket's
// registration with epoll, which Asio does for every async_wait. It keeps a small read pending, and
// takes longer input into a buffer that many sockets share.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

#include <boost/asio/ip/tcp.hpp>

#include "common/net/asio_loop.h"

namespace baton {

class AsioReader {
 public:
  AsioReader(AsioLoop& loop, boost::asio::ip::tcp::socket& socket, std::vector<char>& shared_buffer)
      : loop_(loop), socket_(socket), buffer_(shared_buffer) {}

  // Calls `ready` once there is input or an error, never inside this call. `ready` must keep the
  // reader alive. Input that it does not take is kept. Does nothing if a wait is under way.
  template <typename Ready>
  void await(Ready ready) {
    if (std::exchange(awaiting_, true)) return;
    // One read per turn: a busy socket must not keep the others, or its own answers, waiting.
    loop_.post_send([this, ready = std::move(ready)]() mutable {
      auto done = [this, ready = std::move(ready)] {
        awaiting_ = false;
        ready();
      };
      if (head_bytes_ > 0 || error_) return loop_.post(std::move(done));
      socket_.async_read_some(boost::asio::buffer(head_),
                              [this, done = std::move(done)](const boost::system::error_code& error,
                                                             std::size_t bytes) {
                                error_ = error;
                                head_bytes_ = bytes;
                                done();
                              });
    });
  }

  // For `ready`: returns the input, which is valid until `ready` returns. If it is empty, error()
  // says why. Long input goes to `room` instead of the shared buffer, if there is enough of it.
  std::string_view take(std::span<char> room = {}) {
    const std::size_t head = std::exchange(head_bytes_, 0);
    if (head < head_.size() || error_) return {head_.data(), head};
    const std::span<char> into =
        room.size() < kRoomMin ? buffer_ : room.first(std::min(room.size(), buffer_.size()));
    std::ranges::copy(head_, into.begin());
    const std::size_t rest =
        socket_.read_some(boost::asio::buffer(into.data(), into.size()) + head, error_);
    if (error_ == boost::asio::error::would_block || error_ == boost::asio::error::interrupted)
      error_.clear();
    if (head + rest == into.size()) loop_.note_unread_input();
    return {into.data(), head + rest};
  }
  [[nodiscard]] const boost::system::error_code& error() const { return error_; }

 private:
  // Copying less is cheaper than a read that stops at the end of the room.
  static constexpr std::size_t kRoomMin = std::size_t{32} << 10;

  AsioLoop& loop_;
  boost::asio::ip::tcp::socket& socket_;
  std::vector<char>& buffer_;
  std::array<char, 1024> head_{};
  std::size_t head_bytes_ = 0;
  boost::system::error_code error_;
  bool awaiting_ = false;
};

}  // namespace baton
