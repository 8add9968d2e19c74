// ServerConnection: one accepted connection of a Server, from accept to close.
//
// It enforces the limits on unread output (see ServerOptions). The server owns it: to answer later,
// keep a Reply or the id, never a reference.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "common/base/ids.h"
#include "common/net/frame.h"
#include "common/net/server_options.h"

namespace baton {

// Why the server closed a connection; kNone if it has not.
enum class CloseCause : std::uint8_t {
  kNone,
  kHelloTimeout,
  kHandshakesFull,
  kConnectionsFull,
  kBeforeHello,
  kSecondHello,
  kVersion,
  kRefused,
  kUnparsable,
  kSlowReader,
  kHandler,
  kDraining,
};

class ServerConnection {
 public:
  ServerConnection(ConnectionId id, ConnectionPtr wire, const ServerOptions& options,
                   ServerCounters& counters, MonoTime accepted_at)
      : id_(id),
        wire_(std::move(wire)),
        options_(options),
        counters_(counters),
        address_(wire_->remote_address()),
        accepted_at_(accepted_at) {}

  [[nodiscard]] ConnectionId id() const { return id_; }
  [[nodiscard]] v1::Role role() const { return hello_.role(); }
  [[nodiscard]] const v1::Hello& hello() const { return hello_; }
  [[nodiscard]] bool takes_runs() const { return takes_runs_; }
  // Returns true if a daemon has proven its role and name by a certificate.
  [[nodiscard]] bool is_proven() const {
    return role() != v1::ROLE_CLIENT && wire_->is_encrypted();
  }
  // Returns what a client has shown, on its link and in its HELLO.
  [[nodiscard]] Shown shown() const;
  // Returns HOST:PORT of the other end.
  [[nodiscard]] std::string address() const { return address_; }
  [[nodiscard]] bool is_in_process() const { return wire_->is_in_process(); }
  [[nodiscard]] MonoTime accepted_at() const { return accepted_at_; }
  [[nodiscard]] std::size_t bytes_queued() const { return wire_->bytes_queued(); }
  // Returns true from the moment unread output exceeds the soft limit until on_drained().
  [[nodiscard]] bool is_behind() const { return paused_; }

  // Does nothing once the connection is closing.
  void send(v1::FrameType type, std::uint64_t request_id,
            const google::protobuf::MessageLite& metadata,
            std::span<const std::string_view> payload = {});
  // Answers with ERROR. A nonzero `retry_after` asks the client to wait at least that long.
  void send_error(std::uint64_t request_id, const Status& status, Millis retry_after = Millis(0));
  // Answers a frame whose type the handler does not serve. The connection stays open.
  void refuse_type(const Frame& frame);
  // Sends the queued output and an ERROR with request id 0, then closes. The handler's on_closed()
  // is called later, never inside this call.
  void close(Status reason) { close_for(CloseCause::kHandler, std::move(reason)); }

  // For on_hello(): leaves the HELLO unanswered until Server::greet_again(), or its timeout.
  void defer_hello() { deferred_ = true; }
  // For on_hello(): refuses with an error that says more than a Status can.
  void refuse(const v1::Error& error) {
    close_for(CloseCause::kRefused, from_error(error), &error);
  }
  // Overrides the server's limit for this connection. REQUIRES: it is open.
  void set_frame_bytes_max(std::size_t bytes) { wire_->set_frame_bytes_max(bytes); }

 private:
  friend class Server;

  // Like close(), but sends `error` instead of `reason` if it is not null.
  void close_for(CloseCause cause, Status reason, const v1::Error* error = nullptr);
  // Answers a malformed request, and closes the connection if there were too many.
  void refuse_unparsable(std::uint64_t request_id, const Status& status);

  void set_hello(v1::Hello hello) { hello_ = std::move(hello); }
  // Ends the handshake and allows frames of full size.
  void open(std::size_t frame_bytes_max);
  [[nodiscard]] bool is_open() const { return open_; }
  [[nodiscard]] bool closing() const { return cause_ != CloseCause::kNone; }
  [[nodiscard]] CloseCause cause() const { return cause_; }
  [[nodiscard]] Connection& wire() { return *wire_; }

  // Resumes reading if enough output has been consumed. Returns true if that ended a pause.
  bool resume_if_drained();
  // Called periodically. Closes the connection after `sweeps_max` calls in a row without progress.
  void sweep(int sweeps_max);
  void check_queue();

  const ConnectionId id_;
  const ConnectionPtr wire_;
  const ServerOptions& options_;
  ServerCounters& counters_;
  const std::string address_;
  const MonoTime accepted_at_;
  v1::Hello hello_;
  std::uint64_t hello_request_ = 0;
  bool deferred_ = false;
  std::size_t frame_bytes_max_ = 0;
  bool takes_runs_ = false;
  bool open_ = false;
  CloseCause cause_ = CloseCause::kNone;
  int unparsable_ = 0;

  bool paused_ = false;
  std::uint64_t bytes_sent_ = 0;     // Passed to the transport.
  std::uint64_t bytes_drained_ = 0;  // Taken by the kernel, as of the last sweep.
  int sweeps_without_progress_ = 0;
};

}  // namespace baton
