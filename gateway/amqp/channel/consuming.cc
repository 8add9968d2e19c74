#include "gateway/amqp/channel/consuming.h"

#include <algorithm>
#include <utility>

namespace baton::amqp {
namespace {

using End = Deliveries::End;

constexpr std::size_t kOpenDeliveriesMax = UINT16_MAX;
constexpr std::size_t kConsumersMax = 1024;  // of a channel
// A get finds nothing although the count was not 0 if another was quicker, or the queue is paused.
constexpr int kGetTries = 2;
constexpr std::uint32_t kBacklogMin = 16;

Refusal too_many_receivers() {
  return {Code::kResourceError, "this manager has too many consumers: raise its --connections-max"};
}

std::size_t left_of(std::size_t limit, std::size_t used) { return limit - std::min(limit, used); }

}  // namespace

Consuming::Consuming(ChannelState& channel)
    : channel_(channel), deliveries_(channel), turns_(channel.broker.loop, [this] { deliver(); }) {}

Consuming::~Consuming() {
  stop();
  channel_.broker.receivers -= feeds_.size();
}

void Consuming::stop() {
  for (auto& [tag, consumer] : consumers_) (void)set_active(consumer, false);
  deliveries_.roll_back();
  deliveries_.end_all(End::kCutOff);
  while (!consumers_.empty()) remove(std::string(consumers_.begin()->first));
}

// ---- consumers ----

Refusal Consuming::on(const BasicQos& method) {
  if (method.prefetch_size != 0) return {Code::kNotImplemented, "prefetch_size is not 0"};
  // To a server that is not RabbitMQ, Celery sends global=false and means the whole channel.
  const bool is_global = method.global || channel_.connection.is_py_amqp;
  channel_prefetch_ = is_global ? method.prefetch_count : 0;  // as in RabbitMQ
  if (!is_global) consumer_prefetch_ = method.prefetch_count;
  turns_.soon();
  return channel_.send(BasicQosOk());
}

Refusal Consuming::on(const BasicConsume& sent) {
  // Its arguments mean nothing to Baton, so they are not kept while it waits.
  const BasicConsume method{sent.queue,  sent.consumer_tag, sent.no_local,
                            sent.no_ack, sent.exclusive,    sent.no_wait};
  std::string tag = method.consumer_tag;
  if (tag.empty()) tag = channel_.broker.new_name("amq.ctag-");
  if (consumers_.contains(tag))
    return {Code::kNotAllowed, "attempt to reuse " + quoted("consumer tag", tag)};
  if (consumers_.size() >= kConsumersMax)
    return {Code::kResourceError, "a channel may have 1,024 consumers"};
  if (method.queue == kReplyTo) return consume_replies(method, tag);
  return channel_.with_queue(
      method.queue, {"consume", right::kConsume}, [=, this](const QueuePtr& queue) {
        using enum DeadHolders::Wanted;
        channel_.broker.dead_holders.await_clearing(
            queue->name, method.exclusive ? kExclusiveConsumer : kConsumer,
            channel_.then([=, this] { return consume(method, tag, queue); }));
        return Refusal();
      });
}

Refusal Consuming::consume_replies(const BasicConsume& method, const std::string& tag) {
  if (Refusal no = channel_.check_anywhere("wait for replies", right::kProduce)) return no;
  if (!method.no_ack) return {Code::kPreconditionFailed, "reply consumer cannot acknowledge"};
  if (!channel_.reply_queue.empty())
    return {Code::kPreconditionFailed, "reply consumer already set"};
  v1::StoredQueue wanted =
      channel_.new_queue(channel_.broker.new_name(std::string(kReplyTo) + "."));
  wanted.set_auto_delete(true);
  *wanted.mutable_owner() = channel_.connection.holder;
  channel_.connection.has_exclusive_queues = true;
  const std::string name = channel_.connection.name_of(wanted.name());
  return channel_.change(channel_.broker.queue_planner(name, wanted, /*is_temporary=*/true),
                         [this, method, tag, name]() -> Refusal {
                           const QueuePtr queue = channel_.broker.topology().queue(name);
                           if (!queue)
                             return {Code::kNotFound, "the reply queue was deleted at once"};
                           channel_.reply_queue = queue->stored.name();
                           return consume(method, tag, queue);
                         });
}

Refusal Consuming::consume(const BasicConsume& method, const std::string& tag,
                           const QueuePtr& queue) {
  Consumers& consumers = channel_.broker.consumers;
  Consumers::Id id = 0;
  if (Refusal no =
          consumers.add(queue, method.exclusive,
                        channel_.while_open(std::bind_front(&Consuming::on_change, this, tag)), id))
    return no;
  consumers_[tag] = {
      tag,
      queue,
      id,
      {method.no_ack ? std::uint16_t{0} : consumer_prefetch_, method.no_ack, queue->is_pooled()}};
  ++channel_.broker.counts.consumers;
  const auto recorded = channel_.then([=, this](const Refusal& refusal) {
    return refusal ? refusal : join_turns(tag, method.no_wait);
  });
  channel_.broker.maintenance.trim(queue, [=, &consumers] { consumers.record(queue, recorded); });
  return {};
}

// The center must know the consumer's demand before the client gets its consume-ok. Otherwise the
// consumer could miss its turn at a message that is published right afterwards.
Refusal Consuming::join_turns(const std::string& tag, bool no_wait) {
  if (!consumers_.contains(tag)) return {};  // The door is closing.
  Consumer& consumer = consumers_.at(tag);
  if (Refusal no = follow_queue(consumer)) return no;
  if (no_wait || consumer.feed == nullptr) return begin(tag, no_wait);
  joining_ = consumer.feed;
  deliver();  // sets the receiver's limit
  Pending demand(channel_.broker.loop);
  joining_->receiver->confirm_demand(demand.ticket());
  demand.then(channel_.then([=, this] { return begin(tag, no_wait); }));
  return {};
}

Refusal Consuming::begin(const std::string& tag, bool no_wait) {
  joining_ = nullptr;
  turns_.soon();
  if (!consumers_.contains(tag)) return {};  // The door is closing.
  Consumer& consumer = consumers_.at(tag);
  if (Refusal no = follow_queue(consumer)) return no;
  consumer.has_begun = true;
  return channel_.answer(no_wait, BasicConsumeOk{tag});
}

// Applies the changes of the queue, which on_change() ignores until the consumer has begun.
Refusal Consuming::follow_queue(Consumer& consumer) {
  const Queue& queue = *consumer.queue;
  if (!channel_.broker.topology().current(queue))
    return {Code::kNotFound, "no " + quoted("queue", queue.stored.name())};
  return set_active(consumer, channel_.broker.consumers.is_active(queue, consumer.id));
}

Refusal Consuming::on(const BasicCancel& method) {
  if (consumers_.contains(method.consumer_tag)) remove(method.consumer_tag);
  channel_.connection.pending.then(channel_.then([this, method] {
    return channel_.answer(method.no_wait, BasicCancelOk{method.consumer_tag});
  }));
  return {};
}

void Consuming::on_change(const std::string& tag, bool is_gone) {
  const auto found = consumers_.find(tag);
  if (found == consumers_.end() || !found->second.has_begun) return;
  Consumer& consumer = found->second;
  if (is_gone) {
    remove(tag);
    if (channel_.connection.takes_cancel)
      channel_.connection.send(channel_.number, BasicCancel{tag, /*no_wait=*/true});
  } else if (const Refusal no = set_active(
                 consumer, channel_.broker.consumers.is_active(*consumer.queue, consumer.id))) {
    channel_.refuse(no);
  }
}

Refusal Consuming::set_active(Consumer& consumer, bool is_active) {
  if (is_active == (consumer.feed != nullptr)) return {};
  Feed* feed = is_active ? feed_for(consumer.kind) : consumer.feed;
  if (feed == nullptr) return too_many_receivers();
  consumer.feed = is_active ? feed : nullptr;
  std::deque<Consumer*>& turns = feed->turns[consumer.queue->tasks];
  is_active ? turns.push_back(&consumer) : void(std::erase(turns, &consumer));
  if (turns.empty()) feed->turns.erase(consumer.queue->tasks);
  tell_queues(*feed);
  return {};
}

void Consuming::remove(const std::string& tag) {
  const auto node = consumers_.extract(tag);
  Consumer& consumer = node.mapped();
  const QueuePtr& queue = consumer.queue;
  (void)set_active(consumer, false);
  --channel_.broker.counts.consumers;
  if (queue->stored.name() == channel_.reply_queue) channel_.reply_queue.clear();
  // The next active consumer must find what this one gives back at the front of the queue.
  Pending& pending = channel_.connection.pending;
  queue->arguments.single_active_consumer
      ? channel_.broker.consumers.remove_after(pending, queue, consumer.id)
      : channel_.broker.consumers.remove(queue, consumer.id, pending.ticket());
}

// ---- feeds ----

Consuming::Feed* Consuming::feed_for(const Kind& kind) {
  const auto fits = [&kind](const Feed& feed) {
    const bool is_unused = feed.turns.empty() && feed.receiver->open() == 0;
    if (is_unused) return feed.kind.is_pooled == kind.is_pooled && feed.kind.gets == kind.gets;
    return feed.kind == kind && kind.prefetch == 0 && feed.turns.size() < kSessionLinesMax;
  };
  if (const auto found = std::ranges::find_if(feeds_, fits); found != feeds_.end()) {
    found->kind = kind;
    return &*found;
  }
  if (channel_.broker.receivers >= channel_.broker.options.receivers_max) return nullptr;
  ++channel_.broker.receivers;
  const auto on_refused = [this](const Status& why) { channel_.refuse(Refusal::of(why)); };
  Login& login = kind.is_pooled ? *channel_.broker.own : *channel_.connection.login;
  return &feeds_.emplace_back(Feed{kind,
                                   std::make_unique<client::Receiver>(
                                       login.sessions(), channel_.connection.name,
                                       client::Receiver::Events{[this] { deliver(); }, on_refused}),
                                   {}});
}

void Consuming::tell_queues(Feed& feed) {
  std::vector<std::string> queues;
  queues.reserve(feed.turns.size());
  for (const auto& [queue, consumers] : feed.turns) queues.push_back(queue);
  feed.receiver->set_queues(std::move(queues), channel_.connection.pending.ticket());
  turns_.soon();
}

std::size_t Consuming::room_of(const Feed& feed, std::size_t channel_open) const {
  if (channel_.connection.is_behind()) return 0;
  const std::size_t own = left_of(feed.kind.prefetch == 0 ? kOpenDeliveriesMax : feed.kind.prefetch,
                                  feed.receiver->open());
  if (feed.kind.no_ack || channel_prefetch_ == 0) return own;
  return std::min(own, left_of(channel_prefetch_, channel_open));
}

void Consuming::deliver() {
  std::size_t open = 0;
  for (const Feed& feed : feeds_) open += feed.kind.gets ? 0 : feed.receiver->open();
  for (Feed& feed : feeds_) {
    while (&feed != joining_ && !feed.turns.empty() && room_of(feed, open) > 0) {
      std::optional<client::Delivery> task = feed.receiver->next();
      if (!task) break;
      std::deque<Consumer*>& turns = feed.turns.at(task->queue);
      const Consumer& consumer = *turns.emplace_back(turns.front());
      turns.pop_front();
      const auto handed =
          deliveries_.hand_out(*feed.receiver, *std::move(task), consumer.queue, feed.kind.no_ack);
      if (!handed) continue;
      open += feed.kind.no_ack ? 0 : 1;
      const Message& message = handed->message;
      channel_.connection.send(channel_.number,
                               BasicDeliver{consumer.tag, handed->tag, handed->redelivered,
                                            message.exchange, message.routing_key},
                               &message);
    }
  }
  for (Feed& feed : feeds_) feed.receiver->set_limit(feed.receiver->open() + room_of(feed, open));
  // Another goes first next time.
  if (feeds_.size() > 1) feeds_.splice(feeds_.end(), feeds_, feeds_.begin());
}

// ---- single messages ----

Refusal Consuming::on(const BasicGet& method) {
  return channel_.with_queue(method.queue, {"consume", right::kConsume},
                             [this, no_ack = method.no_ack](const QueuePtr& queue) {
                               channel_.touch(queue);
                               return get(queue, no_ack, kGetTries);
                             });
}

// A count asks every manager. A client that works through a backlog gets by with a recent one, since
// whatever has come since then is behind that backlog.
Refusal Consuming::get(const QueuePtr& queue, bool no_ack, int tries) {
  if (tries == 0) return channel_.send(BasicGetEmpty());
  const MonoTime now = channel_.broker.loop.now();
  if (backlog_.queue == queue->stored.id() && backlog_.ready >= kBacklogMin &&
      now < backlog_.counted_at + kRecentCountHolds &&
      backlog_.messages_added == channel_.connection.messages_added &&
      !queue->arguments.max_priority && !queue->arguments.drops_head())
    return take(queue, no_ack, tries + 1);
  return channel_.count(queue,
                        [=, this, added = channel_.connection.messages_added](
                            const Result<std::uint32_t>& ready) -> Refusal {
                          if (!ready.ok()) return Refusal::of(ready.status());
                          backlog_ = {queue->stored.id(), ready.value(), now, added};
                          if (ready.value() == 0 || !channel_.broker.topology().current(*queue))
                            return channel_.send(BasicGetEmpty());
                          return take(queue, no_ack, tries);
                        });
}

Refusal Consuming::take(const QueuePtr& queue, bool no_ack, int tries) {
  const Feed* feed = feed_for({.is_pooled = queue->is_pooled(), .gets = true});
  if (feed == nullptr) return too_many_receivers();
  client::Receiver& receiver = *feed->receiver;
  if (receiver.open() >= kOpenDeliveriesMax)
    return {Code::kPreconditionFailed, "a channel may have got 65,535 messages without an ack"};
  receiver.take(queue->tasks, 1, channel_.then([=, this, &receiver] {
    std::optional<client::Delivery> task = receiver.next();
    if (!task) return backlog_ = {}, get(queue, no_ack, tries - 1);
    const auto handed = deliveries_.hand_out(receiver, *std::move(task), queue, no_ack);
    if (!handed) return backlog_ = {}, get(queue, no_ack, tries);
    const Message& message = handed->message;
    return channel_.send(BasicGetOk{handed->tag, handed->redelivered, message.exchange,
                                    message.routing_key, --backlog_.ready},
                         &message);
  }));
  return {};
}

// ---- ending deliveries ----

Refusal Consuming::settle(std::uint64_t tag, bool multiple, End how) {
  turns_.soon();
  return deliveries_.settle(tag, multiple, how);
}

Refusal Consuming::on(const BasicAck& method) {
  return settle(method.delivery_tag, method.multiple, End::kAck);
}

Refusal Consuming::on(const BasicNack& method) {
  return settle(method.delivery_tag, method.multiple, method.requeue ? End::kRequeue : End::kDead);
}

Refusal Consuming::on(const BasicReject& method) {
  return on(BasicNack{method.delivery_tag, /*multiple=*/false, method.requeue});
}

Refusal Consuming::on(const BasicRecoverAsync& method) {
  if (!method.requeue) return {Code::kNotImplemented, "requeue=false"};
  deliveries_.end_all(End::kRequeue);
  resume();
  return {};
}

Refusal Consuming::on(const BasicRecover& method) {
  if (Refusal no = on(BasicRecoverAsync{method.requeue})) return no;
  return channel_.send(BasicRecoverOk());
}

}  // namespace baton::amqp
