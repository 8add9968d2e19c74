#include "manager/service/forwarding/tunnel.h"

#include "common/base/check.h"
#include "common/base/limits.h"

namespace baton::manager {
namespace {

// The client waits 5 s for its HELLO_OK, which leaves time for other managers.
constexpr Duration kTunnelOpensWithin = std::chrono::milliseconds(1500);
constexpr Duration kTunnelPingAfter = std::chrono::seconds(1);
constexpr Duration kTunnelDeadAfter = std::chrono::seconds(5);
// More than a producer has in flight.
constexpr std::size_t kTunnelQueuedMax = std::size_t{48} << 20;

// A message without fields keeps all that it parses, and writes it out unchanged.
using AnyMetadata = v1::Wake;

}  // namespace

void Tunnel::open(Transport& transport, const Address& address) {
  transport.connect(address, kTunnelOpensWithin,
                    [weak = weak_from_this()](const Result<ConnectionPtr>& connected) {
                      const auto self = weak.lock();
                      if (self && !self->is_closed_)
                        self->end_unless_ok(self->on_connected(connected));
                    });
}

Status Tunnel::on_connected(const Result<ConnectionPtr>& connected) {
  if (!connected.ok()) return connected.status();
  wire_ = connected.value();
  wire_->set_frame_bytes_max(kFrameBytesHardMax);
  Connection::Events events;
  events.on_frame = [weak = weak_from_this()](const Frame& frame) {
    const auto self = weak.lock();
    if (self && !self->is_closed_) self->end_unless_ok(self->on_frame(frame));
  };
  events.on_closed = [weak = weak_from_this()](const Status& why) {
    if (const auto self = weak.lock()) self->end_unless_ok(why.with_code(ErrorCode::kUnavailable));
  };
  wire_->start(std::move(events));
  BATON_RETURN_IF_ERROR(wire_->admit(v1::ROLE_MANAGER, peer()));
  wire_->send(v1::HELLO, 1, hello_);
  return {};
}

Status Tunnel::on_hello_answer(const Frame& frame) {
  if (frame.type != v1::HELLO_OK) return {ErrorCode::kBadFrame, "the first frame was not HELLO_OK"};
  v1::HelloOk answer;
  BATON_RETURN_IF_ERROR(parse_metadata(frame.metadata, answer));
  if (answer.shard() == 0)
    return {ErrorCode::kRetryLater, "it cannot store tasks now", ErrorCause::kCannotStore};
  answer_ = std::move(answer);
  on_change_({});
  return {};
}

Status Tunnel::on_frame(const Frame& frame) {
  silence_ = {};
  if (frame.type == v1::ERROR && frame.request_id == 0) {
    v1::Error error;
    BATON_RETURN_IF_ERROR(parse_metadata(frame.metadata, error));
    return from_error(error);
  }
  if (!answer_) return on_hello_answer(frame);
  ServerConnection* client = server_.find(client_);
  if (client == nullptr || frame.type == v1::PONG) return {};
  AnyMetadata metadata;
  BATON_RETURN_IF_ERROR(parse_metadata(frame.metadata, metadata));
  client->send(frame.type, frame.request_id, metadata, {&frame.payload, 1});
  if (client->is_behind()) wire_->pause_reading();
  return {};
}

void Tunnel::send(const Frame& frame) {
  BATON_CHECK(answer_.has_value());
  if (is_closed_) return;
  AnyMetadata metadata;
  Status status = parse_metadata(frame.metadata, metadata);
  if (wire_->bytes_queued() > kTunnelQueuedMax)
    status = {ErrorCode::kUnavailable, "it reads too slowly"};
  if (status.ok()) wire_->send(frame.type, frame.request_id, metadata, {&frame.payload, 1});
  end_unless_ok(status);
}

void Tunnel::on_client_drained() {
  if (!is_closed_) wire_->resume_reading();
}

// This manager answers the client's pings, so only the tunnel can notice that the other one is silent.
void Tunnel::tick() {
  if (is_closed_) return;
  const std::uint64_t received = wire_ ? wire_->bytes_received() : 0;
  const bool has_moved = std::exchange(bytes_received_, received) != received;
  silence_ = has_moved || server_.is_behind(client_) ? Duration(0) : silence_ + kPingInterval;
  if (silence_ >= (answer_ ? kTunnelDeadAfter : kTunnelOpensWithin))
    return end_unless_ok({ErrorCode::kDeadlineExceeded, "it does not answer"});
  if (answer_ && silence_ >= kTunnelPingAfter) wire_->send(v1::PING, 1, v1::Ping());
}

void Tunnel::close() {
  if (!std::exchange(is_closed_, true) && wire_)
    wire_->close({ErrorCode::kUnavailable, "the forwarded connection has ended"});
}

void Tunnel::end_unless_ok(const Status& status) {
  if (status.ok() || is_closed_) return;
  close();
  on_change_(status);
}

}  // namespace baton::manager
