#include "common/net/server.h"

#include <utility>

#include "common/net/forwarding.h"

namespace baton {
namespace {

// The number of checks for stalled readers within options.stalled_after.
constexpr int kSweepsUntilStalled = 10;
constexpr Millis kRetryWhenFull = std::chrono::seconds(1);

std::uint64_t& counter_of(CloseCause cause, const Status& reason, ServerCounters& counters) {
  switch (cause) {
    case CloseCause::kHelloTimeout:
      return counters.closed_hello_timeout;
    case CloseCause::kHandshakesFull:
      return counters.closed_handshakes_full;
    case CloseCause::kConnectionsFull:
      return counters.closed_connections_full;
    case CloseCause::kBeforeHello:
      return counters.closed_before_hello;
    case CloseCause::kSecondHello:
      return counters.closed_second_hello;
    case CloseCause::kVersion:
      return counters.closed_version;
    case CloseCause::kRefused:
      return counters.closed_refused;
    case CloseCause::kUnparsable:
      return counters.closed_unparsable;
    case CloseCause::kSlowReader:
      return counters.closed_slow_reader;
    case CloseCause::kHandler:
      return counters.closed_by_handler;
    case CloseCause::kDraining:
      return counters.closed_draining;
    case CloseCause::kNone:
      break;
  }
  // The transport closed the connection, because of bad input or because the other end left.
  if (is_foreign_protocol(reason)) return counters.closed_foreign_protocol;
  if (reason.code() == ErrorCode::kBadFrame) return counters.closed_bad_frame;
  if (reason.code() == ErrorCode::kTooLarge) return counters.closed_too_large;
  if (reason.code() == ErrorCode::kUnsupportedVersion) return counters.closed_version;
  return counters.closed_by_other_end;
}

Status check_role(v1::Role role) {
  if (role != v1::ROLE_NONE && v1::Role_IsValid(role)) return {};
  return Status(ErrorCode::kInvalidArgument, "HELLO has an unknown role");
}

bool speaks_our_version(const v1::Hello& hello) {
  return hello.version_min() <= kProtocolVersion && hello.version_max() >= kProtocolVersion;
}

}  // namespace

Result<std::unique_ptr<Server>> Server::open(Loop& loop, Transport& transport, Logger& logger,
                                             ServerHandler& handler, ServerOptions options) {
  auto server = std::make_unique<Server>(loop, logger, handler, std::move(options));
  BATON_RETURN_IF_ERROR(server->listen(transport));
  return server;
}

Server::Server(Loop& loop, Logger& logger, ServerHandler& handler, ServerOptions options)
    : loop_(loop), logger_(logger), handler_(handler), options_(std::move(options)) {}

Server::~Server() {
  loop_.cancel(handshake_timer_);
  loop_.cancel(sweep_timer_);
  loop_.cancel(drain_timer_);
}

Status Server::listen(Transport& transport) {
  BATON_ASSIGN_OR_RETURN(listener_, transport.listen(options_.listen, [this](ConnectionPtr wire) {
    accept(std::move(wire));
  }));
  address_ = listener_->address();
  return {};
}

ServerConnection* Server::find(ConnectionId id) const {
  const auto found = connections_.find(id);
  const bool usable =
      found != connections_.end() && found->second->is_open() && !found->second->closing();
  return usable ? found->second.get() : nullptr;
}

void Server::for_each(const std::function<void(ServerConnection&)>& visit) {
  for (const auto& [id, connection] : connections_) {
    if (connection->is_open() && !connection->closing()) visit(*connection);
  }
}

bool Server::is_behind(ConnectionId id) const {
  const ServerConnection* connection = find(id);
  return connection != nullptr && connection->is_behind();
}

bool Server::takes_runs(ConnectionId id) const {
  const ServerConnection* connection = find(id);
  return connection != nullptr && connection->takes_runs();
}

std::size_t Server::bytes_queued(ConnectionId id) const {
  const ServerConnection* connection = find(id);
  return connection == nullptr ? 0 : connection->bytes_queued();
}

void Server::close(ConnectionId id, Status reason) {
  if (ServerConnection* connection = find(id)) connection->close(std::move(reason));
}

void Server::send(ConnectionId id, v1::FrameType type, std::uint64_t request,
                  const google::protobuf::MessageLite& message, PayloadPieces payload) {
  if (ServerConnection* connection = find(id)) connection->send(type, request, message, payload);
}

// ---- handshakes ---------------------------------------------------------------------------------

void Server::accept(ConnectionPtr wire) {
  ++counters_.accepted;
  make_room_for_handshake();
  const ConnectionId id = ++last_id_;
  const auto connection =
      std::make_shared<ServerConnection>(id, std::move(wire), options_, counters_, loop_.now());
  connections_.emplace(id, connection);
  handshaking_.insert(id);
  ++counters_.handshaking;
  connection->wire().set_frame_bytes_max(kFrameBytesBeforeHello);
  // It owns the transport connection, so it outlives these callbacks.
  ServerConnection& reference = *connection;
  connection->wire().start({[this, &reference](const Frame& frame) { on_frame(reference, frame); },
                            [this, id](const Status& reason) { on_closed(id, reason); },
                            [this, &reference] { on_writable(reference); }});
  arm_handshake_timer();
  arm_sweep();
}

void Server::make_room_for_handshake() {
  if (handshaking_.size() < options_.handshakes_max) return;
  ServerConnection& oldest = *connections_.at(*handshaking_.begin());
  end_handshake(oldest);
  oldest.close_for(CloseCause::kHandshakesFull,
                   Status(ErrorCode::kRetryLater, "too many unfinished handshakes"));
}

void Server::end_handshake(const ServerConnection& connection) {
  counters_.handshaking -= handshaking_.erase(connection.id());
}

// All handshakes have the same timeout, so one timer for the oldest is enough.
void Server::arm_handshake_timer() {
  if (handshake_timer_ != 0 || handshaking_.empty()) return;
  const MonoTime deadline =
      connections_.at(*handshaking_.begin())->accepted_at() + options_.hello_timeout;
  handshake_timer_ = loop_.call_at(deadline, [this] {
    handshake_timer_ = 0;
    end_late_handshakes();
    arm_handshake_timer();
  });
}

void Server::end_late_handshakes() {
  while (!handshaking_.empty()) {
    ServerConnection& oldest = *connections_.at(*handshaking_.begin());
    if (loop_.now() < oldest.accepted_at() + options_.hello_timeout) return;
    end_handshake(oldest);
    oldest.close_for(CloseCause::kHelloTimeout,
                     Status(ErrorCode::kDeadlineExceeded, "no HELLO in time"));
  }
}

void Server::on_first_frame(ServerConnection& connection, const Frame& frame) {
  if (frame.type != v1::HELLO) {
    return connection.close_for(CloseCause::kBeforeHello,
                                Status(ErrorCode::kUnauthenticated, "HELLO must come first"));
  }
  if (connection.deferred_)
    return connection.close_for(CloseCause::kSecondHello, {ErrorCode::kBadFrame, "a second HELLO"});
  v1::Hello hello;
  Status status = parse_metadata(frame.metadata, hello);
  if (status.ok()) status = check_role(hello.role());
  if (!status.ok()) {
    ++counters_.unparsable_requests;
    return connection.close_for(CloseCause::kUnparsable, status);
  }
  on_hello(connection, frame.request_id, std::move(hello));
}

void Server::on_hello(ServerConnection& connection, std::uint64_t request_id, v1::Hello hello) {
  if (!speaks_our_version(hello)) {
    const Status status(ErrorCode::kUnsupportedVersion, "no common protocol version");
    v1::Error error = to_error(status);
    error.set_version_min(kProtocolVersion);
    error.set_version_max(kProtocolVersion);
    return connection.close_for(CloseCause::kVersion, status, &error);
  }
  const v1::Role sender = is_forwarded(hello) ? v1::ROLE_MANAGER : hello.role();
  if (Status admitted = connection.wire().admit(sender, hello.name()); !admitted.ok())
    return connection.close_for(CloseCause::kRefused, std::move(admitted));
  connection.set_hello(std::move(hello));
  connection.hello_request_ = request_id;
  greet(connection);
}

void Server::greet_again(ConnectionId id) {
  const auto found = connections_.find(id);
  if (found != connections_.end() && found->second->deferred_ && !found->second->closing())
    greet(*found->second);
}

void Server::greet(ServerConnection& connection) {
  connection.deferred_ = false;
  const bool is_peer = connection.role() == v1::ROLE_MANAGER || connection.role() == v1::ROLE_COPY;
  if (counters_.open >= options_.connections_max + (is_peer ? options_.peers_beyond_max : 0)) {
    const Status status(ErrorCode::kRetryLater, "too many connections");
    v1::Error error = to_error(status);
    error.set_retry_after_ms(static_cast<std::uint32_t>(kRetryWhenFull.count()));
    return connection.close_for(CloseCause::kConnectionsFull, status, &error);
  }
  Result<v1::HelloOk> accepted = handler_.on_hello(connection, connection.hello());
  if (connection.closing() || connection.deferred_) return;
  if (!accepted.ok()) return connection.close_for(CloseCause::kRefused, accepted.status());

  v1::HelloOk& answer = accepted.value();
  answer.set_version(kProtocolVersion);
  if (answer.software().empty()) answer.set_software(options_.software);
  if (answer.payload_bytes_max() == 0) answer.set_payload_bytes_max(options_.payload_bytes_max);
  if (answer.frame_bytes_max() == 0) answer.set_frame_bytes_max(options_.frame_bytes_max);
  end_handshake(connection);
  connection.open(answer.frame_bytes_max());
  ++counters_.open;
  connection.send(v1::HELLO_OK, connection.hello_request_, answer);
  handler_.on_open(connection);
}

// ---- frames -------------------------------------------------------------------------------------

void Server::on_frame(ServerConnection& connection, const Frame& frame) {
  if (connection.closing()) return;
  ++counters_.frames_in;
  if (!connection.is_open()) return on_first_frame(connection, frame);
  const Status status = serve(connection, frame);
  if (!status.ok()) connection.refuse_unparsable(frame.request_id, status);
}

Status Server::serve(ServerConnection& connection, const Frame& frame) {
  switch (frame.type) {
    case v1::HELLO:
      connection.close_for(CloseCause::kSecondHello,
                           Status(ErrorCode::kBadFrame, "a second HELLO"));
      return {};
    case v1::PING:
      return on_ping(connection, frame);
    case v1::PONG:
    case v1::ERROR:
    case v1::GOODBYE:
      return {};  // These need no answer.
    default:
      break;
  }
  const std::size_t metadata_bytes_max =
      options_.client_metadata_bytes_max +
      (frame.type == v1::PRODUCE ? options_.headers_bytes_max : 0);
  if (connection.role() == v1::ROLE_CLIENT && frame.metadata.size() > metadata_bytes_max) {
    v1::Error error = to_error(
        {ErrorCode::kTooLarge, "metadata of " + std::to_string(frame.metadata.size()) + " bytes"});
    error.set_limit(metadata_bytes_max);
    connection.send(v1::ERROR, frame.request_id, error);
    return {};
  }
  return handler_.on_frame(connection, frame);
}

Status Server::on_ping(ServerConnection& connection, const Frame& frame) {
  v1::Ping ping;
  BATON_RETURN_IF_ERROR(parse_metadata(frame.metadata, ping));
  connection.send(v1::PONG, frame.request_id, ping);
  return {};
}

void Server::on_writable(ServerConnection& connection) {
  if (connection.resume_if_drained()) handler_.on_drained(connection);
}

void Server::on_closed(ConnectionId id, const Status& reason) {
  const auto found = connections_.find(id);
  const auto connection = found->second;
  connections_.erase(found);
  end_handshake(*connection);
  std::uint64_t& counter = counter_of(connection->cause(), reason, counters_);
  ++counter;

  const bool is_redialled = connection->is_open() && connection->role() == v1::ROLE_CENTER &&
                            reason.code() == ErrorCode::kUnavailable;
  const bool is_early =
      connection->cause() == CloseCause::kRefused && reason.code() == ErrorCode::kRetryLater;
  // A manager does that to all its clients when its shard changes, and logs the reason once.
  const bool is_sent_away = connection->cause() == CloseCause::kHandler &&
                            connection->role() == v1::ROLE_CLIENT &&
                            reason.code() == ErrorCode::kUnavailable;
  const bool expected = &counter == &counters_.closed_by_other_end || is_early ||
                        connection->cause() == CloseCause::kDraining ||
                        reason.code() == ErrorCode::kNotLeader || is_redialled || is_sent_away;
  const LogLevel level = expected ? LogLevel::kDebug : LogLevel::kWarn;
  if (logger_.enabled(level)) {
    const LogField fields[] = {kv("peer", connection->address()), kv("reason", reason),
                               kv("hello", connection->is_open() ? "yes" : "no")};
    logger_.write(level, "connection closed", fields);
  }
  if (connection->is_open()) {
    --counters_.open;
    handler_.on_closed(*connection, reason);
  }
  loop_.post([connection] {});  // Keep the connection alive until its callback has returned.
  if (drained_ && connections_.empty()) finish_drain();
}

// ---- slow readers -------------------------------------------------------------------------------

void Server::arm_sweep() {
  if (sweep_timer_ != 0) return;
  sweep_timer_ = loop_.call_after(options_.stalled_after / kSweepsUntilStalled, [this] {
    sweep_timer_ = 0;
    sweep();
  });
}

void Server::sweep() {
  for (const auto& [id, connection] : connections_) {
    connection->sweep(kSweepsUntilStalled);
    on_writable(*connection);  // Some transports never report that they are writable.
  }
  if (!connections_.empty()) arm_sweep();
}

// ---- stopping -----------------------------------------------------------------------------------

void Server::say_goodbye(std::string_view reason) {
  if (std::exchange(said_goodbye_, true)) return;
  listener_.reset();
  v1::Goodbye goodbye;
  goodbye.set_reason(std::string(reason));
  for (const auto& [id, connection] : connections_) {
    if (connection->is_open()) {
      connection->send(v1::GOODBYE, 0, goodbye);
    } else {
      connection->close_for(CloseCause::kDraining,
                            Status(ErrorCode::kUnavailable, "the daemon is stopping"));
    }
  }
}

void Server::drain(std::function<void()> done) {
  say_goodbye("the daemon is stopping");
  drained_ = std::move(done);
  for (const auto& [id, connection] : connections_) {
    connection->close_for(CloseCause::kDraining,
                          Status(ErrorCode::kUnavailable, "the daemon is stopping"));
  }
  // Use a timer even without connections, so that `done` is never called inside drain().
  const Duration patience = connections_.empty() ? Duration(0) : options_.drain_flush;
  drain_timer_ = loop_.call_after(patience, [this] { finish_drain(); });
}

void Server::finish_drain() {
  loop_.cancel(std::exchange(drain_timer_, 0));
  if (drained_) loop_.post(std::exchange(drained_, nullptr));
}

}  // namespace baton
