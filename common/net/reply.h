// How a service talks to its connections without knowing about frames or sockets.
//
// A service has one method for each request:
//
//   Status on_act(const v1::Act& act, Reply<v1::Acted> reply);
//
// The message and its payload are valid only during the call. The service answers through `reply`,
// at once or later. It returns an error only for a malformed request, which it must then leave
// unanswered: the server sends that error and closes a connection that causes too many of them.
//
// Everything here runs on the node's loop. Sending to a closed connection does nothing.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>

#include <google/protobuf/message_lite.h>

#include "common/base/ids.h"
#include "common/base/status.h"
#include "common/base/time.h"
#include "common/net/frame_types.h"

namespace baton {

// The parts of one payload. They are copied before the sending call returns.
using PayloadPieces = std::span<const std::string_view>;

// The sending side of all connections of a daemon. Server implements it; tests use FakeOutbox.
class Outbox {
 public:
  virtual ~Outbox() = default;

  // Returns false once the connection is closing or closed.
  [[nodiscard]] virtual bool is_open(ConnectionId connection) const = 0;
  // Returns true if the connection is open and has too much unread output. Hold large messages back
  // until it has drained or closed (see ServerHandler), or it will be closed as a slow reader.
  [[nodiscard]] virtual bool is_behind(ConnectionId connection) const = 0;
  // Returns the amount of unread output, or 0 if the connection is not open.
  [[nodiscard]] virtual std::size_t bytes_queued(ConnectionId connection) const = 0;
  // Returns true if the connection is open and its HELLO announced the feature kRuns.
  [[nodiscard]] virtual bool takes_runs(ConnectionId connection) const = 0;
  // Sends `reason` as an error and closes the connection.
  virtual void close(ConnectionId connection, Status reason) = 0;

  template <typename Message>
  void answer(ConnectionId connection, std::uint64_t request, const Message& message,
              PayloadPieces payload = {}) {
    send(connection, frame_type_of(message), request, message, payload);
  }
  // Answers with an error. A nonzero `retry_after` asks the client to wait that long.
  void fail(ConnectionId connection, std::uint64_t request, const Status& status,
            Millis retry_after = Millis(0));
  // Sends a message that answers no request.
  template <typename Message>
  void push(ConnectionId connection, const Message& message, PayloadPieces payload = {}) {
    answer(connection, 0, message, payload);
  }

 private:
  virtual void send(ConnectionId connection, v1::FrameType type, std::uint64_t request,
                    const google::protobuf::MessageLite& message, PayloadPieces payload) = 0;
};

// The callback that answers one request. It is cheap to copy, never allocates, and may outlive its
// connection but not its outbox. A default-constructed Reply must be assigned before it is used.
template <typename Answer>
class Reply {
 public:
  Reply() = default;
  Reply(Outbox& outbox, ConnectionId connection, std::uint64_t request)
      : outbox_(&outbox), connection_(connection), request_(request) {}

  void operator()(const Answer& answer, PayloadPieces payload = {}) const {
    outbox_->answer(connection_, request_, answer, payload);
  }
  void fail(const Status& status, Millis retry_after = Millis(0)) const {
    outbox_->fail(connection_, request_, status, retry_after);
  }

  [[nodiscard]] bool is_open() const { return outbox_->is_open(connection_); }
  [[nodiscard]] bool is_behind() const { return outbox_->is_behind(connection_); }
  [[nodiscard]] bool takes_runs() const { return outbox_->takes_runs(connection_); }

  // A pure core keeps these two numbers instead of the Reply; its service then uses the Outbox.
  [[nodiscard]] ConnectionId connection() const { return connection_; }
  [[nodiscard]] std::uint64_t request() const { return request_; }

 private:
  Outbox* outbox_ = nullptr;
  ConnectionId connection_ = 0;
  std::uint64_t request_ = 0;
};

}  // namespace baton
