#include "gateway/amqp/channel/channel.h"

#include <type_traits>

namespace baton::amqp {
namespace {

// Longer than the steps of a method take to give up by themselves.
constexpr Duration kMethodPatience = std::chrono::seconds(45);
constexpr std::size_t kBacklogEntryBytes = 64;  // so that empty frames count too

[[gnu::cold]] Refusal not_for_clients(std::string_view method) {
  return {Code::kCommandInvalid, "a client cannot send " + std::string(method) + " here"};
}

}  // namespace

Channel::Channel(ConnectionState& connection, std::uint16_t number)
    : channel_(connection, number, [this](const Refusal& refusal) { refuse(refusal); }) {
  ++channel_.broker.counts.channels;
}

Channel::~Channel() {
  --channel_.broker.counts.channels;
  for (const auto& [type, payload] : backlog_)
    channel_.connection.backlog_bytes -= payload.size() + kBacklogEntryBytes;
}

void Channel::on_frame(const Frame& frame) {
  if (!is_busy()) return handle(frame);
  backlog_.emplace_back(frame.type, frame.payload);
  channel_.connection.backlog_bytes += frame.payload.size() + kBacklogEntryBytes;
}

void Channel::handle_backlog() {
  while (!channel_.waits() && !backlog_.empty() && !channel_.connection.is_clogged() &&
         !channel_.connection.must_yield()) {
    const auto [type, payload] = std::move(backlog_.front());
    backlog_.pop_front();
    channel_.connection.backlog_bytes -= payload.size() + kBacklogEntryBytes;
    handle({type, channel_.number, payload});
  }
}

void Channel::check_deadline(MonoTime now) {
  if (channel_.waits() && now - channel_.waits_since() > kMethodPatience)
    refuse({Code::kConnectionForced, "the cluster has not answered in time"});
}

template <class Method>
Refusal Channel::dispatch(const Method& method) {
  if constexpr (requires { publishing_.on(method); }) {
    return publishing_.on(method);
  } else if constexpr (requires { consuming_.on(method); }) {
    return consuming_.on(method);
  } else if constexpr (requires { declaring_.on(method); }) {
    return declaring_.on(method);
  } else if constexpr (std::is_same_v<Method, ChannelClose>) {
    return on(method);
  } else if constexpr (std::is_same_v<Method, ChannelFlow>) {
    return method.active ? channel_.send(ChannelFlowOk{true})
                         : Refusal{Code::kNotImplemented, "active=false"};
  } else if constexpr (requires { transactions_.on(method); }) {
    return transactions_.on(method);
  } else if (Method::kId == ChannelOpen::kId) {
    return {Code::kChannelError, "second 'channel.open' seen"};
  } else {
    return not_for_clients(Method::kName);
  }
}

void Channel::handle(const Frame& frame) {
  channel_.connection.work_done += 1 + frame.payload.size() / 1024;
  const bool is_method = frame.type == FrameType::kMethod;
  const std::uint32_t id = is_method ? Reader(frame.payload).u32() : 0;
  if (state_ != State::kOpen) {
    // Both ends may have closed at once. The client's close-ok still comes then.
    if (state_ == State::kRefused && id == ChannelClose::kId)
      channel_.connection.send(channel_.number, ChannelCloseOk());
    if (id == ChannelCloseOk::kId) state_ = State::kOver;
    return;
  }
  Refusal refusal;
  if (is_method && !publishing_.expects_content()) {
    method_ = id;
    refusal = read_method(frame.payload, [this](const auto& method) { return dispatch(method); });
  } else {
    refusal = publishing_.on_content(frame);
  }
  if (refusal) refuse(refusal);
}

// The answer waits for the ledger, so that whoever comes next finds what this channel has left.
Refusal Channel::on(const ChannelClose&) {
  consuming_.stop();
  channel_.connection.pending.then(channel_.then([this] {
    publishing_.confirm();
    stop();
    return channel_.send(ChannelCloseOk());
  }));
  return {};
}

void Channel::stop() {
  state_ = State::kOver;
  channel_.close();
  publishing_.stop();
  consuming_.stop();
}

void Channel::refuse(const Refusal& refusal) {
  if (state_ != State::kOpen) return;
  if (!refusal.ends_only_channel()) return channel_.connection.fail(refusal, method_);
  if (method_ == ChannelClose::kId) return;  // It is closing already.
  publishing_.confirm();
  stop();
  state_ = State::kRefused;
  ++channel_.broker.counts.errors;
  channel_.broker.logger.debug("amqp channel closed", {kv("client", channel_.connection.name),
                                                       kv("reason", refusal.text())});
  channel_.connection.send(
      channel_.number,
      ChannelClose{static_cast<std::uint16_t>(refusal.code), refusal.text(),
                   static_cast<std::uint16_t>(method_ >> 16), static_cast<std::uint16_t>(method_)});
  channel_.connection.wake();
}

}  // namespace baton::amqp
