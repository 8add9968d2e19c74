#include "gateway/amqp/connection.h"

#include <algorithm>
#include <utility>

namespace baton::amqp {
namespace {

constexpr Duration kHandshakePatience = std::chrono::seconds(10);
constexpr Duration kHandshakeTimeLeftMin = std::chrono::seconds(7);
constexpr Duration kCloseOkPatience = std::chrono::seconds(1);
constexpr std::size_t kBacklogBytesMax = std::size_t{1} << 20;

std::uint32_t method_of(const Frame& frame) {
  return frame.type == FrameType::kMethod ? Reader(frame.payload).u32() : 0;
}

v1::Holder holder_of(std::uint64_t connection) {
  v1::Holder holder;
  holder.set_connection(connection);
  return holder;
}

}  // namespace

Connection::Connection(Broker& broker, std::uint64_t number, std::shared_ptr<ByteStream> stream,
                       Refusal refusal, Closure on_over)
    : connection_{broker,
                  std::move(stream),
                  holder_of(number),
                  Pending(broker.loop),
                  std::bind_front(&Connection::fail, this),
                  [this] { turns_.soon(); }},
      refusal_(std::move(refusal)),
      on_over_(std::move(on_over)),
      deadline_(broker.loop.now() + kHandshakePatience),
      heard_at_(broker.loop.now()),
      sent_at_(heard_at_),
      turns_(broker.loop, [this] { turn(); }) {
  connection_.name = "amqp " + connection_.stream->remote_host() + " #" + std::to_string(number);
  connection_.stream->start({.on_bytes = [this](std::string_view bytes) { on_bytes(bytes); },
                             .on_end = [this] { has_ended_ = true, turns_.soon(); },
                             .on_writable = [this] { turns_.soon(); },
                             .on_broken = [this] { has_ended_ = true, turns_.soon(); }});
}

// ---- reading ----

void Connection::on_bytes(std::string_view bytes) {
  heard_at_ = connection_.broker.loop.now();
  if (input_.empty()) {
    input_ = read(bytes);
  } else {
    input_ += bytes;
    input_.erase(0, input_.size() - read(input_).size());
  }
}

std::string_view Connection::read(std::string_view bytes) {
  if (state_ == State::kNew) read_header(bytes);
  is_waiting_ = false;
  while (state_ == State::kOpen || state_ == State::kClosing) {
    const CutFrame cut = cut_frame(bytes, connection_.frame_bytes_max);
    if (cut.refusal) {  // Where the next frame begins is anybody's guess.
      fail(cut.refusal, 0);
      end();
    }
    is_waiting_ = cut.bytes != 0 && state_ == State::kOpen && must_wait(cut.frame);
    if (cut.bytes == 0 || is_waiting_) break;
    bytes.remove_prefix(cut.bytes);
    if (const Refusal refusal = on_frame(cut.frame)) fail(refusal, method_of(cut.frame));
  }
  if (state_ == State::kOver) return {};
  connection_.stream->set_reading(!is_waiting_ && state_ != State::kWindingUp);
  return bytes;
}

void Connection::read_header(std::string_view& bytes) {
  constexpr std::string_view kOlderHeader{"AMQP\x01\x01\0\x09", 8};  // of 0-9, which means the same
  const std::string_view begun = bytes.substr(0, kProtocolHeader.size());
  if (!kProtocolHeader.starts_with(begun) && !kOlderHeader.starts_with(begun)) {
    connection_.stream->write(kProtocolHeader);
    return end();
  }
  if (bytes.size() < kProtocolHeader.size()) return;
  bytes.remove_prefix(kProtocolHeader.size());
  state_ = State::kOpen;
  handshake_.begin();
}

bool Connection::must_wait(const Frame& frame) {
  if (connection_.must_yield()) return true;
  const std::uint32_t method = method_of(frame);
  if (method == BasicPublish::kId && connection_.outbox) {
    if (connection_.broker.is_blocked && !std::exchange(is_blocked_, true) &&
        handshake_.takes_blocked)
      connection_.send(0, ConnectionBlocked{"the manager's disk is nearly full, or it lacks the "
                                            "center, or a center is short of memory"});
    if (is_blocked_) return true;
    if (connection_.broker.is_waking()) return is_held_ = true;
    if (connection_.outbox->is_full())
      return connection_.outbox->when_room(gate_.on_loop(connection_.wake)), true;
  }
  // A manager that has just started is about to hear the center.
  if (method == ConnectionStartOk::kId && !connection_.broker.options.catalog.check().ok() &&
      deadline_ - connection_.broker.loop.now() > kHandshakeTimeLeftMin)
    return is_held_ = true;
  if (method == ConnectionClose::kId && is_busy()) return true;
  return connection_.backlog_bytes > kBacklogBytesMax || connection_.is_clogged();
}

Refusal Connection::on_frame(const Frame& frame) {
  const std::uint32_t method = frame.channel == 0 ? method_of(frame) : 0;
  if (state_ == State::kClosing) {
    if (method == ConnectionClose::kId) connection_.send(0, ConnectionCloseOk());
    if (method == ConnectionClose::kId || method == ConnectionCloseOk::kId) end();
    return {};
  }
  if (frame.type == FrameType::kHeartbeat)
    return frame.channel == 0 ? Refusal()
                              : Refusal{Code::kUnexpectedFrame, "a heartbeat has channel 0"};
  if (frame.channel != 0) return on_channel_frame(frame);
  if (method == ConnectionClose::kId) {
    // The answer waits for the ledger, so that whoever comes next finds what this one has left.
    release();
    state_ = State::kWindingUp;
    connection_.pending.then(gate_.on_loop([this] {
      connection_.send(0, ConnectionCloseOk());
      // The client hangs up first. Go's takes it for an error if the socket ends with the answer.
      if (state_ != State::kOver) await_hang_up();
    }));
    return {};
  }
  if (frame.type != FrameType::kMethod) return {Code::kUnexpectedFrame, "channel 0 has no content"};
  return refusal_ ? refusal_ : handshake_.on_method(frame.payload);
}

Refusal Connection::on_channel_frame(const Frame& frame) {
  if (!handshake_.is_done()) return {Code::kChannelError, "the connection is not open yet"};
  const auto found = channels_.find(frame.channel);
  if (found != channels_.end() && !found->second->is_over()) {
    found->second->on_frame(frame);
    if (found->second->is_over()) turns_.soon();
    return {};
  }
  const std::uint32_t method = method_of(frame);
  if (method == ChannelCloseOk::kId) return {};
  if (method != ChannelOpen::kId) return {Code::kChannelError, "expected 'channel.open'"};
  if (frame.channel > handshake_.channels_max)
    return {Code::kNotAllowed, "the channel's number is above channel_max"};
  channels_[frame.channel] = std::make_unique<Channel>(connection_, frame.channel);
  connection_.send(frame.channel, ChannelOpenOk());
  return {};
}

bool Connection::is_busy() const {
  return std::ranges::any_of(channels_, [](const auto& one) { return one.second->is_busy(); });
}

void Connection::turn() {
  if (state_ == State::kOver) return;
  connection_.work_done = 0;
  const bool has_caught_up =
      std::exchange(connection_.was_behind, false) && !connection_.is_behind();
  for (const auto& [number, channel] : channels_) {
    if (state_ == State::kOpen) channel->handle_backlog();
    if (has_caught_up) channel->on_writable();
  }
  std::erase_if(channels_, [](const auto& one) { return one.second->is_over(); });
  if (is_waiting_ || !input_.empty()) input_.erase(0, input_.size() - read(input_).size());
  // What a client has sent before it went is still done.
  const bool has_work =
      state_ == State::kOpen && !connection_.is_clogged() &&
      (is_busy() || connection_.must_yield() ||
       (is_waiting_ && connection_.outbox && (is_held_ || connection_.outbox->is_full())));
  if (has_ended_ && !has_work) end();
}

// ---- time ----

void Connection::tick() {
  Broker& broker = connection_.broker;
  const MonoTime now = broker.loop.now();
  if (state_ == State::kOver || state_ == State::kWindingUp) return;
  if (std::exchange(is_held_, false)) turns_.soon();
  if (state_ == State::kClosing || !handshake_.is_done()) return now < deadline_ ? void() : end();
  if (broker.options.gate.has_auth()) {
    if (const Status lost = broker.options.gate.renew(connection_.caller); !lost.ok())
      return fail({Code::kConnectionForced, lost.message()}, 0);
  }
  if (!broker.is_blocked && std::exchange(is_blocked_, false)) {
    if (handshake_.takes_blocked) connection_.send(0, ConnectionUnblocked());
    turns_.soon();
  }
  // Another manager can take its messages. A consumer is served here as long as there is a center.
  const OwnManager& manager = broker.options.manager;
  const bool is_stuck = is_blocked_ || connection_.outbox->is_busy() ||
                        manager.center_away_for() >= std::chrono::seconds(3);
  if (is_stuck && manager.lacks_shard() && now >= broker.settled_at)
    return fail({Code::kConnectionForced,
                 "this manager cannot reach the center or the other copies of its shard, "
                 "or its disk is full or slow"},
                0);
  for (const auto& [number, channel] : channels_) channel->check_deadline(now);
  if (state_ == State::kOpen) watch_heartbeats(now);
}

void Connection::watch_heartbeats(MonoTime now) {
  const Duration every = handshake_.heartbeat;
  if (every == Duration(0)) return;
  if (is_waiting_ && !connection_.is_clogged()) heard_at_ = now;
  if (now - heard_at_ > 3 * every) {  // RabbitMQ takes two to three.
    ++connection_.broker.counts.errors;
    connection_.broker.logger.warn("amqp client missed its heartbeats",
                                   {kv("client", connection_.name)});
    return end();
  }
  if (std::exchange(connection_.has_sent, false)) sent_at_ = now;
  if (now - sent_at_ < every / 2 - kTickEvery) return;
  std::string beat;
  write_frame(beat, FrameType::kHeartbeat, 0, [](Writer&) {});
  connection_.stream->write(beat);
  sent_at_ = now;
}

// ---- closing ----

void Connection::release() {
  for (const auto& [number, channel] : channels_) channel->stop();
  if (std::exchange(connection_.has_exclusive_queues, false))
    connection_.broker.maintenance.clear_connection(connection_.holder.connection(),
                                                    connection_.pending.ticket());
}

void Connection::wind_up(const Refusal& why) {
  if (state_ == State::kNew) return end();
  if (state_ != State::kOpen) return;
  state_ = State::kWindingUp;
  connection_.stream->set_reading(false);
  for (const auto& [number, channel] : channels_) channel->wind_up();
  connection_.pending.then(gate_.on_loop([this, why] {
    for (const auto& [number, channel] : channels_) channel->confirm();
    release();
    connection_.pending.then(gate_.on_loop([this, why] { fail(why, 0); }));
  }));
}

void Connection::fail(const Refusal& refusal, std::uint32_t method) {
  if (state_ == State::kClosing || state_ == State::kOver) return;
  Broker& broker = connection_.broker;
  const bool is_error = state_ != State::kWindingUp;
  broker.counts.errors += is_error ? 1 : 0;
  if (is_error)
    broker.logger.warn("amqp connection closed",
                       {kv("client", connection_.name), kv("reason", refusal.text())});
  release();
  connection_.send(0, ConnectionClose{static_cast<std::uint16_t>(refusal.code), refusal.text(),
                                      static_cast<std::uint16_t>(method >> 16),
                                      static_cast<std::uint16_t>(method)});
  await_hang_up();
}

void Connection::await_hang_up() {
  state_ = State::kClosing;
  deadline_ = connection_.broker.loop.now() + kCloseOkPatience;
  connection_.stream->set_reading(true);
  turns_.soon();
}

void Connection::end() {
  if (std::exchange(state_, State::kOver) == State::kOver) return;
  release();
  connection_.stream->close();
  connection_.broker.loop.post(gate_.on_loop(on_over_));
}

}  // namespace baton::amqp
