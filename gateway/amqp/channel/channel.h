// Channel: one channel of a connection. It passes each frame to the part that handles it, keeps those
// that must wait, and closes.
#pragma once

#include <cstdint>
#include <deque>
#include <string>
#include <utility>

#include "gateway/amqp/channel/consuming.h"
#include "gateway/amqp/channel/declaring.h"
#include "gateway/amqp/channel/publishing.h"
#include "gateway/amqp/channel/transactions.h"

namespace baton::amqp {

class Channel {
 public:
  // `connection` must outlive this object.
  Channel(ConnectionState& connection, std::uint16_t number);
  ~Channel();
  Channel(const Channel&) = delete;
  Channel& operator=(const Channel&) = delete;

  void on_frame(const Frame& frame);
  // Handles the frames that have waited, as far as it can.
  void handle_backlog();
  void on_writable() { consuming_.resume(); }
  void check_deadline(MonoTime now);
  // Stops consuming, but still confirms, and lets a commit finish. For a door that is about to close.
  void wind_up() {
    if (!transactions_.is_committing()) consuming_.stop();
  }
  void confirm() { publishing_.confirm(); }
  // For a connection that ends. Nothing more is sent.
  void stop();

  [[nodiscard]] bool is_busy() const { return channel_.waits() || !backlog_.empty(); }
  // Its number may then be opened again.
  [[nodiscard]] bool is_over() const { return state_ == State::kOver; }

 private:
  enum class State : std::uint8_t { kOpen, kRefused, kOver };

  void handle(const Frame& frame);
  template <class Method>
  Refusal dispatch(const Method& method);
  Refusal on(const ChannelClose& method);
  void refuse(const Refusal& refusal);

  ChannelState channel_;
  Declaring declaring_{channel_};
  Publishing publishing_{channel_};
  Consuming consuming_{channel_};
  Transactions transactions_{channel_, publishing_, consuming_};
  State state_ = State::kOpen;
  std::uint32_t method_ = 0;  // the id of the latest
  std::deque<std::pair<FrameType, std::string>> backlog_;
};

}  // namespace baton::amqp
