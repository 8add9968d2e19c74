#include "client/bearer/bearer_link.h"

#include <utility>

#include "client/consumer/session_wire.h"
#include "common/base/wire/wire_ledger.h"

namespace baton::client {
namespace {

constexpr Duration kAttachPause = std::chrono::milliseconds(250);
constexpr Duration kLinkRetryMax = std::chrono::seconds(1);
// Ping rarely: thousands of links may be waiting at a manager in the same process.
constexpr Duration kLinkPingInterval = std::chrono::seconds(2);

Status attach_status(const Frame& frame) {
  if (frame.type == v1::ERROR) return read_error(frame.metadata);
  v1::Attached attached;
  BATON_RETURN_IF_ERROR(parse_metadata(frame.metadata, attached));
  return status_from_wire(attached);
}

}  // namespace

BearerLink::BearerLink(BearerEnvironment& environment, Uuid session, std::string consumer,
                       Events events)
    : env_(environment),
      session_(session),
      consumer_(std::move(consumer)),
      events_(std::move(events)),
      turns_(env_.loop, [this] { turn(); }) {
  ChannelOptions options = env_.task_channel_options();
  options.retry_max = kLinkRetryMax;
  options.ping_interval = kLinkPingInterval;
  options.dead_after = 3 * kLinkPingInterval;
  ChannelEvents channel_events;
  channel_events.fill_hello = fill_session_hello;
  channel_events.on_open = [this](const v1::HelloOk& hello) { return on_open(hello); };
  channel_events.on_frame = [this](const Frame& frame) { on_frame(frame); };
  channel_events.on_goodbye = [this] {
    going_ = true;
    on_frame({v1::GOODBYE, 0, {}, {}});
  };
  channel_ = Channel::create(env_.loop, env_.transport, env_.logger, env_.random.next(),
                             std::move(options), std::move(channel_events));
  channel_->start();
}

std::uint64_t BearerLink::send(v1::FrameType type, const google::protobuf::MessageLite& message,
                               std::span<const std::string_view> payload) {
  const std::uint64_t request = channel_->next_request_id();
  channel_->send(type, request, message, payload);
  return request;
}

Status BearerLink::on_open(const v1::HelloOk& hello) {
  attached_ = going_ = false;
  const PeerFeatures features(hello);
  if (!features.meet(needs::kBearers)) {
    Status refusal = manager_too_old(needs::kBearers);
    events_.on_refused(refusal);
    return refusal;
  }
  const std::string last = std::exchange(manager_, hello.name());
  features_ = features;
  // A forwarded session has moved. Its last manager can give undelivered grants back only until the attach.
  const bool has_moved = env_.managers.size() == 1 && !last.empty() && last != manager_;
  has_moved ? attach_later() : attach();
  return {};
}

void BearerLink::attach() {
  v1::Attach message;
  to_wire(AttachSession{.session = SessionId(session_),
                        .conn_epoch = ConnEpoch(++env_.conn_epoch),
                        .held = {},
                        .consumer = consumer_,
                        .bearer = true},
          &message);
  attach_request_ = send(v1::ATTACH, message);
  try_again_at_ = env_.loop.now() + env_.answer_timeout;
  turns_.by(try_again_at_);
}

void BearerLink::on_frame(const Frame& frame) {
  if (attached_) {
    if (Status status = events_.on_frame(frame); !status.ok()) reconnect(std::move(status));
  } else if (attach_request_ != 0 && frame.request_id == attach_request_ &&
             (frame.type == v1::ATTACHED || frame.type == v1::ERROR)) {
    on_attach_answer(attach_status(frame));
  }
}

void BearerLink::on_attach_answer(const Status& status) {
  attach_request_ = 0;
  attached_ = status.ok();
  if (attached_) return events_.on_attached();
  if (!is_retriable(status.code())) events_.on_refused(status);
  attach_later();
}

void BearerLink::attach_later() {
  attach_request_ = 0;
  try_again_at_ = env_.loop.now() + kAttachPause;
  turns_.by(try_again_at_);
}

void BearerLink::turn() {
  if (attached_ || !channel_->is_open()) return;
  if (env_.loop.now() < try_again_at_) return turns_.by(try_again_at_);
  if (attach_request_ == 0 && env_.managers.size() == 1) return attach();
  reconnect(Status(ErrorCode::kUnavailable, "the manager cannot attach the session now"));
}

}  // namespace baton::client
