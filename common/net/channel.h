// Channel: the connecting side. One connection at a time to the first daemon of a list that
// answers, with HELLO, pings, fail-over and reconnecting (R29).
//
// Used by clients (to managers), managers (to the center and to each other). Lives on its node's
// loop.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/limits.h"
#include "common/base/logger.h"
#include "common/base/loop.h"
#include "common/base/random.h"
#include "common/base/status.h"
#include "common/net/frame.h"
#include "common/net/reconnect_policy.h"
#include "common/net/transport.h"

namespace baton {

struct ChannelOptions {
  std::vector<Address> addresses;  // tried in this order, round and round
  v1::Role role = v1::ROLE_CLIENT;
  std::string software = "baton";
  Duration connect_timeout = std::chrono::seconds(2);
  Duration hello_timeout = std::chrono::seconds(5);
  Duration retry_max = std::chrono::seconds(10);  // the longest pause between attempts
  Duration ping_interval = kPingInterval;         // while something is outstanding
  // Without a byte from the peer while something is outstanding.
  Duration dead_after = kPeerDeadAfter;
  // For answers that are still outstanding after GOODBYE.
  Duration goodbye_patience = std::chrono::seconds(2);
  std::string what = "peer";  // "center", "manager": for log lines
};

// Events come from the loop, never inside a call to the channel. All but on_frame may be left
// empty.
struct ChannelEvents {
  // Fills in what this connection's HELLO says besides version, role and software.
  std::function<void(v1::Hello&)> fill_hello;
  // HELLO_OK came. Not ok: this daemon is not acceptable (wrong cluster, ...): it is left, which
  // counts as a failed attempt, and the next address is tried. The channel is open inside this
  // call.
  std::function<Status(const v1::HelloOk&)> on_open;
  // Every frame but PING, PONG and GOODBYE; ERROR frames with a request id too (those without one
  // become the reason of on_closed).
  std::function<void(const Frame&)> on_frame;
  // The daemon is stopping: send it nothing new. The channel moves on by itself when nothing is
  // outstanding, or when patience ends; reconnect() moves at once.
  std::function<void()> on_goodbye;
  // An open channel is closed: answers that are outstanding will not come. A new attempt is under
  // way unless stop() was called. Follows every on_open that returned ok.
  std::function<void(const Status&)> on_closed;
  // An attempt failed before on_open.
  std::function<void(const Status&)> on_failed;
};

class Channel {
 public:
  // REQUIRES: at least one address by the time of start(). What is referred to outlives the
  // channel.
  static std::unique_ptr<Channel> create(Loop& loop, Transport& transport, Logger& logger,
                                         std::uint64_t seed, ChannelOptions options,
                                         ChannelEvents events);
  // Drops the connection without a callback.
  ~Channel();
  Channel(const Channel&) = delete;
  Channel& operator=(const Channel&) = delete;

  // Begins to connect, at once. Called once.
  void start();
  // Closes for good; on_closed follows if the channel was open.
  void stop(Status reason);

  [[nodiscard]] bool is_open() const { return state_ == State::kOpen; }
  // The daemon of the current or last attempt.
  [[nodiscard]] Address address() const { return address_; }
  [[nodiscard]] const Status& last_error() const {
    return last_error_;
  }  // ok before the first failure
  [[nodiscard]] std::size_t bytes_queued() const {
    return connection_ ? connection_->bytes_queued() : 0;
  }
  // The frame limit that the daemon stated, header excluded; 0 before the first HELLO_OK.
  [[nodiscard]] std::size_t frame_bytes_max() const { return frame_bytes_max_; }

  // Unique within this channel, from 1.
  std::uint64_t next_request_id() { return ++last_request_id_; }
  // Dropped when the channel is not open: whoever needs an answer repeats it after on_open.
  void send(v1::FrameType type, std::uint64_t request_id,
            const google::protobuf::MessageLite& metadata,
            std::span<const std::string_view> payload = {});
  // Whether an answer is awaited. Pings run, and silence kills the connection, only meanwhile.
  void set_outstanding(bool outstanding);

  // Leaves the current daemon (if any) for the next address. on_closed follows if the channel was
  // open.
  void reconnect(Status reason);
  // Replaces the list from the next attempt on; the current connection stays. REQUIRES: not empty.
  void set_addresses(std::vector<Address> addresses);

 private:
  enum class State : std::uint8_t {
    kIdle,     // not started
    kWaiting,  // for the time of the next attempt
    kConnecting,
    kHello,  // connected, no HELLO_OK yet
    kOpen,
    kStopped,
  };

  Channel(Loop& loop, Transport& transport, Logger& logger, std::uint64_t seed,
          ChannelOptions options, ChannelEvents events);

  void attempt();
  void on_connected(Result<ConnectionPtr> result);
  void say_hello();
  void send_frame(v1::FrameType type, std::uint64_t request_id,
                  const google::protobuf::MessageLite& metadata,
                  std::span<const std::string_view> payload = {});

  void on_frame(const Frame& frame);
  void on_hello_answer(const Frame& frame);
  void on_hello_ok(const v1::HelloOk& answer);
  void on_goodbye(const Frame& frame);
  void on_connection_error(const Frame& frame);

  void arm_ping();
  void on_ping_time(MonoTime due);
  [[nodiscard]] bool bytes_moved();

  void end_connection(Status reason);
  void tell_end(bool was_open, const Status& reason);
  void schedule_attempt();
  void cancel_timers();

  // A call that comes back later: nothing happens when the channel or that connection is gone by
  // then.
  template <class Call>
  auto guarded(Call call);

  Loop& loop_;
  Transport& transport_;
  Logger& logger_;
  ChannelOptions options_;
  const ChannelEvents events_;
  ReconnectPolicy policy_;
  const std::shared_ptr<char> alive_ = std::make_shared<char>('\0');

  State state_ = State::kIdle;
  std::size_t next_address_ = 0;  // of options_.addresses
  Address address_;
  ConnectionPtr connection_;
  std::uint64_t connection_number_ = 0;  // grows with each attempt and each end
  Status last_error_;
  Status told_reason_;  // what the daemon said about the connection before it closed it
  std::uint64_t last_request_id_ = 0;
  std::uint64_t hello_request_ = 0;
  std::size_t frame_bytes_max_ = 0;
  Duration retry_after_{0};
  MonoTime opened_at_{};
  Loop::TimerId timer_ = 0;  // of the attempt, the HELLO or the GOODBYE: one at a time

  bool outstanding_ = false;
  bool leaving_ = false;  // GOODBYE came
  Loop::TimerId ping_timer_ = 0;
  MonoTime heard_at_{};
  std::uint64_t bytes_received_ = 0;  // at the last ping
  std::uint64_t bytes_sent_ = 0;      // handed to the connection
  std::uint64_t bytes_drained_ = 0;   // of these, gone at the last ping
};

}  // namespace baton
