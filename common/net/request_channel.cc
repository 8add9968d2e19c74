#include "common/net/request_channel.h"

#include <string>
#include <utility>

namespace baton {

RequestChannel::RequestChannel(Loop& loop, Transport& transport, Logger& logger, std::uint64_t seed,
                               ChannelOptions options, ChannelEvents events)
    : loop_(loop) {
  const auto counted = [callbacks = callbacks_](auto callback) {
    return [callbacks, callback = std::move(callback)](const auto& argument) {
      if (*callbacks < 0) return;
      ++*callbacks;
      callback(argument);
      if (*callbacks > 0) --*callbacks;
    };
  };
  events.on_frame = counted([this](const Frame& frame) { on_frame(frame); });
  events.on_closed = counted([this](const Status& why) { on_closed(why); });
  if (events.on_locked_out) events.on_locked_out = counted(std::move(events.on_locked_out));
  events.on_goodbye = [this] { leaving_ = true; };
  channel_ = Channel::create(loop, transport, logger, seed, std::move(options), std::move(events));
  channel_->start();
}

RequestChannel::~RequestChannel() {
  for (const auto& [id, pending] : pending_) loop_.cancel(pending.timer);
  if (std::exchange(*callbacks_, -1) == 0) return;
  // A channel must not be destroyed inside one of its own callbacks.
  channel_->stop({ErrorCode::kUnavailable, "the connection is not needed any more"});
  loop_.post([gone = std::move(channel_)] {});
}

void RequestChannel::ask(v1::FrameType type, v1::FrameType answer_type,
                         const google::protobuf::MessageLite& request, std::string_view payload,
                         Duration timeout, Done done) {
  const std::uint64_t id = channel_->next_request_id();
  const std::size_t bytes = request.ByteSizeLong() + payload.size();
  const bool fits = bytes <= channel_->frame_bytes_max();
  const Status late = fits ? Status(ErrorCode::kUnavailable, "no answer in time")
                           : Status(ErrorCode::kTooLarge, "a request of " + std::to_string(bytes) +
                                                              " bytes is over the manager's limit");
  pending_[id] = {
      answer_type, std::move(done),
      loop_.call_after(fits ? timeout : Duration(0), [this, id, late] { finish(id, late); })};
  if (!fits) return;
  channel_->set_outstanding(true);
  channel_->send(type, id, request, {&payload, 1});
}

void RequestChannel::on_frame(const Frame& frame) {
  const auto pending = pending_.find(frame.request_id);
  if (pending == pending_.end()) return;
  if (frame.type == pending->second.answer_type) return finish(frame.request_id, {}, frame);
  if (frame.type != v1::ERROR) return;
  v1::Error error;
  const Status read = parse_metadata(frame.metadata, error);
  finish(frame.request_id, read.ok() ? from_error(error) : read);
}

void RequestChannel::on_closed(const Status& why) {
  leaving_ = false;
  const std::shared_ptr<const int> callbacks = callbacks_;
  while (*callbacks >= 0 && !pending_.empty())
    finish(pending_.begin()->first, why.with_code(ErrorCode::kUnavailable));
}

void RequestChannel::finish(std::uint64_t id, const Status& status, const Frame& frame) {
  const auto pending = pending_.extract(id);
  if (pending.empty()) return;
  loop_.cancel(pending.mapped().timer);
  if (channel_->is_open()) channel_->set_outstanding(!pending_.empty());
  pending.mapped().done(status, frame);
}

}  // namespace baton
