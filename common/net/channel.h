// Channel keeps one outgoing connection to the first responsive daemon in a list. It handles HELLO,
// pings, failover and reconnecting.
//
// Clients use it to reach managers, and managers to reach the center and their peers. It runs on
// its node's loop.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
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

// Leads a channel to daemons that are not in its list. A failure at such a detour is not reported, and
// is followed by the next attempt at once.
class Detours {
 public:
  virtual ~Detours() = default;
  [[nodiscard]] virtual bool knows_others() const = 0;
  // Is asked before each attempt. Returns nothing if it is the list's turn.
  virtual std::optional<Address> next() = 0;
  // Is asked at each HELLO_OK. If it returns false, the connection is dropped like a failed detour.
  virtual bool stays_at(const Address& address, const v1::HelloOk& hello) = 0;
};

struct ChannelOptions {
  std::vector<Address> addresses;  // tried in order, wrapping around
  v1::Role role = v1::ROLE_CLIENT;
  // The role that a daemon expects at the other end, if it is not its own. That and the name in
  // Hello::to must be proven before HELLO is sent, if the transport asks for proof.
  std::optional<v1::Role> other_role = {};
  std::string software = "baton";
  Duration connect_timeout = std::chrono::seconds(2);
  Duration hello_timeout = std::chrono::seconds(5);
  // If an attempt has had no answer for this long, the next address is tried beside it, and the
  // first daemon that answers is kept. If unset, one attempt runs at a time.
  std::optional<Duration> next_address_after = {};
  // Is told each address that was still silent when a later attempt succeeded. It must not call the
  // channel.
  std::function<void(const Address&)> on_silent = {};
  Duration retry_max = std::chrono::seconds(10);  // the longest pause between attempts
  Duration ping_interval = kPingInterval;         // while something is outstanding
  // The connection is dropped after this much silence while an answer is outstanding.
  Duration dead_after = kConnectionDeadAfter;
  // How long to wait for outstanding answers after GOODBYE.
  Duration goodbye_patience = std::chrono::seconds(2);
  std::string what = "server";  // "center", "manager": for log lines
  // Returns a client's secret for the next HELLO. It is never sent in plain, except to loopback.
  std::function<std::string()> secret = {};
  bool needs_no_shard = false;  // See forwarding.h.
  std::shared_ptr<Detours> detours = {};
};

// Callbacks run on the loop, never inside a call to the channel. All but on_frame are optional.
struct ChannelEvents {
  // Fills in the HELLO fields other than version, role and software.
  std::function<void(v1::Hello&)> fill_hello;
  // Called on HELLO_OK, with the channel already open. Return an error to reject the daemon, for
  // example if it is in another cluster. That counts as a failed attempt, and the next address is
  // tried.
  std::function<Status(const v1::HelloOk&)> on_open;
  // Receives every frame except PING, PONG, GOODBYE, and ERROR without a request id. Such an ERROR
  // becomes the reason passed to on_closed.
  std::function<void(const Frame&)> on_frame;
  // The daemon is stopping, so send no new requests. The channel moves to the next address once
  // nothing is outstanding or goodbye_patience expires. Call reconnect() to move immediately.
  std::function<void()> on_goodbye;
  // The connection closed, and outstanding answers are lost. The channel reconnects unless stop()
  // was called. Called once for every on_open that returned ok.
  std::function<void(const Status&)> on_closed;
  // An attempt failed before on_open.
  std::function<void(const Status&)> on_failed;
  // The daemon answered HELLO with this error. on_failed follows.
  std::function<void(const v1::Error&)> on_refused;
  // Follows on_failed if the last attempts have failed at all addresses, and at more than half with
  // unauthenticated. For a channel that was open once, only answers to HELLO count, so that a late
  // certificate costs no worker. Unless all refuse, it also asks again after 3 s, in which daemons
  // that are behind can catch up.
  std::function<void(const Status&)> on_locked_out;
};

class Channel {
 public:
  // `loop`, `transport` and `logger` must outlive the channel.
  static std::unique_ptr<Channel> create(Loop& loop, Transport& transport, Logger& logger,
                                         std::uint64_t seed, ChannelOptions options,
                                         ChannelEvents events);
  // Drops the connection without a callback.
  ~Channel();
  Channel(const Channel&) = delete;
  Channel& operator=(const Channel&) = delete;

  // Starts connecting. Call it once. REQUIRES: there is at least one address.
  void start();
  // Closes the channel permanently. on_closed follows if it was open.
  void stop(Status reason);

  [[nodiscard]] bool is_open() const { return state_ == State::kOpen; }
  // The daemon of the current or last attempt.
  [[nodiscard]] Address address() const { return address_; }
  // Returns ok until the first failure.
  [[nodiscard]] const Status& last_error() const { return last_error_; }
  [[nodiscard]] std::size_t bytes_queued() const {
    return connection_ ? connection_->bytes_queued() : 0;
  }
  // For on_open: see Connection::admit().
  Status admit(std::optional<std::string_view> name) {
    return connection_->admit(options_.other_role.value_or(options_.role), name);
  }
  // The frame limit that the daemon stated, header excluded; 0 before the first HELLO_OK.
  [[nodiscard]] std::size_t frame_bytes_max() const { return frame_bytes_max_; }

  // Returns an id that is unique within this channel, starting at 1.
  std::uint64_t next_request_id() { return ++last_request_id_; }
  // Drops the frame if the channel is not open. Callers that need an answer resend after on_open.
  void send(v1::FrameType type, std::uint64_t request_id,
            const google::protobuf::MessageLite& metadata,
            std::span<const std::string_view> payload = {});
  // Sets whether an answer is awaited. Pings and the dead_after timeout apply only while one is.
  void set_outstanding(bool outstanding);

  // Drops the current connection, if any, and tries the next address. on_closed follows if the
  // channel was open.
  void reconnect(Status reason);
  // Replaces the list from the next attempt on; the current connection stays. REQUIRES: not empty.
  void set_addresses(std::vector<Address> addresses);

 private:
  enum class State : std::uint8_t {
    kIdle,        // not started
    kConnecting,  // attempts are under way, or it backs off before the next
    kOpen,
    kStopped,
  };

  static constexpr std::size_t kDetour = SIZE_MAX;

  // One try at one address, until it fails or HELLO_OK arrives.
  struct Attempt {
    Address address;
    std::size_t index = 0;          // into options_.addresses, or kDetour
    ConnectionPtr connection = {};  // null until it is established
    std::uint64_t hello_request = 0;
    Loop::TimerId hello_timer = 0;
  };

  Channel(Loop& loop, Transport& transport, Logger& logger, std::uint64_t seed,
          ChannelOptions options, ChannelEvents events);

  void attempt();
  [[nodiscard]] bool choose_address();
  void skip_attempt(std::uint64_t number, const Status& reason);
  void on_slow_attempt();
  void on_connected(std::uint64_t number, Result<ConnectionPtr> result);
  Status say_hello(Attempt& attempt);
  void fail_attempt(std::uint64_t number, Status reason);
  void make_current(std::uint64_t number);
  void drop_attempts();
  void send_frame(v1::FrameType type, std::uint64_t request_id,
                  const google::protobuf::MessageLite& metadata,
                  std::span<const std::string_view> payload = {});

  void on_frame(const Frame& frame);
  void on_hello_answer(std::uint64_t number, const Frame& frame);
  void on_hello_ok(std::uint64_t number, const v1::HelloOk& answer);
  void on_goodbye(const Frame& frame);
  void on_connection_error(const Frame& frame);

  void arm_ping();
  void on_ping_time(MonoTime due);
  [[nodiscard]] bool bytes_moved();

  void end_connection(Status reason);
  void close(ConnectionPtr connection, const Status& reason);
  bool counts_as_locked_out(bool was_open, const Status& reason);
  void tell_end(bool was_open, const Status& reason);
  void schedule_attempt();
  void cancel_timers();

  // Wraps a callback so that it does nothing once the channel or the current connection is gone.
  template <class Call>
  auto guarded(Call call);
  // The same for the attempt with this number, and for the connection that it becomes.
  template <class Call>
  auto guarded(std::uint64_t number, Call call);

  Loop& loop_;
  Transport& transport_;
  Logger& logger_;
  ChannelOptions options_;
  const ChannelEvents events_;
  ReconnectPolicy policy_;
  const std::shared_ptr<char> alive_ = std::make_shared<char>('\0');

  State state_ = State::kIdle;
  std::size_t next_address_ = 0;  // index into options_.addresses, modulo its size
  Address address_;
  std::size_t address_index_ = 0;
  ConnectionPtr connection_;
  std::map<std::uint64_t, Attempt> attempts_;  // by number; at most one for each listed address
  std::uint64_t last_number_ = 0;
  std::uint64_t connection_number_ =
      0;  // that of the connection's attempt, or 0 without a connection
  Status last_error_;
  // The last failure at each address, by index: its time if the log-in was refused.
  std::map<std::size_t, std::optional<MonoTime>> round_;
  std::optional<MonoTime> most_refuse_since_;
  bool refused_hello_ = false;  // in the last attempt
  Status told_reason_;          // the daemon's reason for closing, from ERROR or GOODBYE
  std::uint64_t last_request_id_ = 0;
  std::size_t frame_bytes_max_ = 0;
  MonoTime retry_at_{};  // as a daemon that is full has asked
  MonoTime opened_at_{};
  Loop::TimerId timer_ = 0;  // the wait before the next attempt, or the GOODBYE timeout

  bool outstanding_ = false;
  bool leaving_ = false;  // GOODBYE was received
  Loop::TimerId ping_timer_ = 0;
  MonoTime heard_at_{};
  std::uint64_t bytes_received_ = 0;  // at the last ping
  std::uint64_t bytes_sent_ = 0;      // handed to the connection
  std::uint64_t bytes_drained_ = 0;   // taken by the kernel, as of the last ping
  std::uint64_t bytes_pinged_ = 0;    // handed to the connection, up to the end of the last ping
};

}  // namespace baton
