#include "gateway/amqp/channel/publishing.h"

#include <utility>

#include "gateway/amqp/routing/dead_letter.h"

namespace baton::amqp {
namespace {

// What a task's headers have besides the properties. From level 7, no frame is large enough to matter.
constexpr std::size_t kOtherHeaderBytes = 2048;
constexpr std::size_t kUnfinishedBytesMax = 4 * kPayloadBytesHardMax;

Refusal unfit(std::string why) { return {Code::kPreconditionFailed, std::move(why)}; }

Refusal check_unfinished(const ConnectionState& connection) {
  if (connection.unfinished_bytes <= kUnfinishedBytesMax) return {};
  return {Code::kResourceError,
          "a connection may have 64 MiB of messages that are incomplete or not committed"};
}

}  // namespace

Publishing::Publishing(ChannelState& channel)
    : channel_(channel), turns_(channel.broker.loop, [this] { confirm(); }) {}

void Publishing::stop() {
  channel_.connection.unfinished_bytes -= std::exchange(body_bytes_, 0);
  stage_ = Stage::kIdle;
  message_ = {};
  outcomes_.clear();
  roll_back();
}

Refusal Publishing::on(const ConfirmSelect& method) {
  if (channel_.is_transactional) return unfit("cannot switch from tx to confirm mode");
  confirms_ = true;
  return channel_.answer(method.nowait, ConfirmSelectOk());
}

// ---- taking a message ----

Refusal Publishing::on(const BasicPublish& method) {
  if (method.immediate) return {Code::kNotImplemented, "immediate=true"};
  message_ = {method.exchange, method.routing_key};
  mandatory_ = method.mandatory;
  stage_ = Stage::kHeader;
  return {};
}

Refusal Publishing::on_content(const Frame& frame) {
  if (frame.type == FrameType::kHeader && stage_ == Stage::kHeader) {
    const Refusal no = on_header(frame.payload);
    // py-amqp would open the channel again without confirms, and then wait for one for ever.
    if (no && confirms_ && channel_.connection.is_py_amqp)
      channel_.connection.fail(no, BasicPublish::kId);
    if (no) return no;
  } else if (frame.type == FrameType::kBody && stage_ == Stage::kBody) {
    if (frame.payload.size() > body_bytes_ - message_.body.size())
      return {Code::kFrameError, "the body is longer than its header says"};
    message_.body += frame.payload;
  } else {
    return {Code::kUnexpectedFrame,
            "a message is basic.publish, a header and its body, in this order"};
  }
  if (message_.body.size() < body_bytes_) return {};
  channel_.connection.unfinished_bytes -= std::exchange(body_bytes_, 0);
  stage_ = Stage::kIdle;
  return publish(std::move(message_));
}

Refusal Publishing::on_header(std::string_view payload) {
  Reader in(payload);
  if (in.u16() != kBasicClass) return {Code::kUnexpectedFrame, "a header must be of class basic"};
  in.u16();
  const std::uint64_t size = in.u64();
  if (in.rest().size() + kOtherHeaderBytes > channel_.broker.registry.headers_bytes_max()) {
    return unfit("the properties have " + std::to_string(in.rest().size()) +
                 " bytes with their headers, the limit is 14 KiB until `baton center finalize`");
  }
  message_.properties.read(in);
  if (!in.at_end()) return {Code::kFrameError, "cannot read the properties, or their headers"};
  if (const std::size_t most = channel_.broker.options.manager.payload_bytes_max; size > most) {
    return unfit("message size " + std::to_string(size) +
                 " is larger than this manager's --payload-max, " + std::to_string(most));
  }
  body_bytes_ = size;
  channel_.connection.unfinished_bytes += size;
  stage_ = Stage::kBody;
  return check_unfinished(channel_.connection);
}

// To the default exchange, a message needs the right on each queue that it names. The name of a reply
// queue cannot be guessed, so any producer or consumer that knows it may answer.
Refusal Publishing::check_rights(const Message& message) const {
  const ConnectionState& connection = channel_.connection;
  if (message.exchange.empty()) {
    if (connection.caller.has_everywhere({.what = {}, .any_of = right::kProduce})) return {};
    for (const std::string& key : message.routing_keys()) {
      Refusal no = key.starts_with(kReplyTo)
                       ? channel_.check_anywhere("reply", right::kProduce | right::kConsume)
                       : channel_.check("publish", right::kProduce, connection.name_of(key));
      if (no) return no;
    }
    return {};
  }
  const std::string name = connection.name_of(message.exchange);
  if (Refusal no = channel_.check("publish", right::kProduce, name)) return no;
  const Exchange* exchange = channel_.broker.topology().exchange(name);
  if (exchange == nullptr) return {Code::kNotFound, "no " + quoted("exchange", message.exchange)};
  if (!exchange->stored.internal()) return {};
  return {Code::kAccessRefused,
          "cannot publish to internal " + quoted("exchange", message.exchange)};
}

Refusal Publishing::check_properties(Message& message) const {
  Properties& properties = message.properties;
  if (properties.expiration && !parse_expiration(*properties.expiration))
    return unfit("invalid " + quoted("expiration", *properties.expiration) +
                 ": it is milliseconds, up to 10 years");
  const std::string& user = channel_.connection.caller.user;
  if (properties.user_id && *properties.user_id != (user.empty() ? "guest" : user))
    return unfit(quoted("user_id", *properties.user_id) + " is not the user that has logged in");
  if (properties.reply_to == kReplyTo) {
    if (channel_.reply_queue.empty()) return unfit("fast reply consumer does not exist");
    properties.reply_to = channel_.reply_queue;
  }
  if (!properties.headers) return {};
  for (const std::string name : {"CC", "BCC"}) {
    const std::optional<Value> keys = properties.headers->find(name);
    if (keys && keys->type != 'A') return unfit("the header " + name + " must be an array");
  }
  const std::optional<Value> key = properties.headers->find("x-baton-key");
  if (key && (!key->is_text() || key->bytes.size() > kTaskTextBytesMax))
    return unfit("the header x-baton-key must be a text of at most 200 bytes");
  return {};
}

Refusal Publishing::publish(Message message) {
  if (Refusal no = check_rights(message)) return no;
  if (Refusal no = check_properties(message)) return no;
  Routes routes = channel_.broker.registry.route(channel_.connection.vhost, message);
  channel_.connection.work_done += routes.steps;
  if (message.properties.headers) message.properties.headers->erase("BCC");
  Routed routed{std::move(message), std::move(routes), mandatory_};
  if (channel_.is_transactional) return keep_for_commit(std::move(routed));
  if (confirms_) outcomes_.push_back(Outcome::kOpen);
  const std::uint64_t number = confirms_ ? confirmed_ + outcomes_.size() : 0;
  store(std::move(routed),
        channel_.while_open(std::bind_front(&Publishing::on_outcome, this, number)));
  return {};
}

void Publishing::store(Routed routed, Outbox::Done done) {
  if (routed.routes.queues.empty()) return on_unroutable(routed), done({});
  ++channel_.connection.messages_added;
  Message& message = routed.message;
  if (message.header("x-death")) message.table().set(kRepublished, Value::of_bool(true));
  std::string key = message.header("x-baton-key").value_or(Value()).bytes;
  channel_.connection.outbox->post(
      std::move(message), std::move(routed.routes), std::move(key),
      [&counts = channel_.broker.counts, done = std::move(done),
       ticket = channel_.connection.pending.ticket()](const Status& status) {
        ++(status.ok() ? counts.published : counts.failed);
        done(status);
      });
}

void Publishing::on_unroutable(const Routed& routed) {
  Broker& broker = channel_.broker;
  const Message& message = routed.message;
  ++broker.counts.unroutable;
  if (routed.mandatory) {
    const BasicReturn returned{static_cast<std::uint16_t>(Code::kNoRoute),
                               Refusal{Code::kNoRoute}.text(), message.exchange,
                               message.routing_key};
    return channel_.connection.send(channel_.number, returned, &message);
  }
  broker.drops.add(
      broker.registry.is_current() ? DropReason::kUnroutable : DropReason::kStaleRoutes,
      channel_.connection.name_of(message.exchange.empty() ? message.routing_key
                                                           : message.exchange));
}

// ---- transactions ----

Refusal Publishing::keep_for_commit(Routed routed) {
  const std::size_t bytes = sizeof(Routed) + routed.message.body.size() +
                            routed.message.headers().size() +
                            routed.routes.queues.capacity() * sizeof(QueuePtr);
  uncommitted_.push_back(std::move(routed));
  uncommitted_bytes_ += bytes;
  channel_.connection.unfinished_bytes += bytes;
  return check_unfinished(channel_.connection);
}

void Publishing::commit(const Outbox::Done& each) {
  for (Routed& routed : uncommitted_) {
    std::erase_if(routed.routes.queues, [this](const QueuePtr& queue) {
      return !channel_.broker.topology().current(*queue);
    });
    store(std::move(routed), each);
  }
  roll_back();
}

void Publishing::roll_back() {
  uncommitted_.clear();
  channel_.connection.unfinished_bytes -= std::exchange(uncommitted_bytes_, 0);
}

// ---- confirms ----

// Without confirms, closing is the only way to say that a message was not stored.
void Publishing::on_outcome(std::uint64_t number, const Status& status) {
  if (number != 0) {
    outcomes_[number - confirmed_ - 1] = status.ok() ? Outcome::kAck : Outcome::kNack;
    turns_.soon();
  } else if (!status.ok() && status.code() != ErrorCode::kConflict) {
    channel_.refuse(Refusal::of(status.with_prefix("a message was not stored: ")));
  }
}

void Publishing::confirm() {
  while (!outcomes_.empty() && outcomes_.front() != Outcome::kOpen) {
    const Outcome outcome = outcomes_.front();
    const std::uint64_t first = confirmed_ + 1;
    for (; !outcomes_.empty() && outcomes_.front() == outcome; ++confirmed_) outcomes_.pop_front();
    const bool multiple = confirmed_ > first;
    outcome == Outcome::kAck
        ? channel_.connection.send(channel_.number, BasicAck{confirmed_, multiple})
        : channel_.connection.send(channel_.number, BasicNack{confirmed_, multiple, false});
  }
}

}  // namespace baton::amqp
