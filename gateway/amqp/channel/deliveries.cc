#include "gateway/amqp/channel/deliveries.h"

#include <utility>

#include "gateway/amqp/routing/dead_letter.h"

namespace baton::amqp {
namespace {

constexpr std::int64_t kHeardWithinMs = 600'000;  // It allows for clocks that differ.

// Leaves them out if the properties nearly fill a frame, since some clients refuse a larger one.
void add_claim_headers(Message& message, const client::Delivery& task,
                       std::size_t frame_bytes_max) {
  constexpr std::size_t kAddedBytesMax = 128;
  if (task.options.headers.size() + kAddedBytesMax > frame_bytes_max) {
    message.table().erase(
        "x-baton-task");  // The publisher may have copied those of another delivery.
    return message.table().erase("x-baton-token");
  }
  message.table().set("x-baton-task", Value::of_text(to_string(task.task)));
  message.table().set("x-baton-token",
                      Value::of_integer(static_cast<std::int64_t>(task.token.value())));
}

}  // namespace

std::optional<Deliveries::Handed> Deliveries::hand_out(client::Receiver& receiver,
                                                       client::Delivery task, const QueuePtr& queue,
                                                       bool no_ack) {
  const QueuePtr now =
      channel_.broker.topology().current(*queue);  // An import may have changed it.
  const QueueArguments& arguments = (now ? now : queue)->arguments;
  const std::optional<std::int64_t> limit = arguments.delivery_limit;
  const std::int64_t returns = task.attempt - 1;
  const Open open{&receiver, task.task, task.token, queue, limit == returns};
  Message message = message_of(*queue, task.options, std::move(task.payload));
  if (queue->is_earlier(message.use)) return end(open, End::kDead, {}), std::nullopt;
  // One for a later use means that this queue is deleted, which this door is about to hear. If that
  // use began long ago, a restore has undone it.
  if (queue->is_pooled() && message.use > queue->stored.use()) {
    const bool is_undone =
        std::cmp_less(message.use, channel_.broker.loop.wall_now().ms - kHeardWithinMs);
    if (is_undone) channel_.broker.drops.add(DropReason::kQueueDeleted, queue->name);
    return receiver.end(task.token, is_undone ? End::kAck : End::kUnseen), std::nullopt;
  }
  if (limit && *limit >= 0 && returns > *limit)
    return end(open, End::kDead, kDeliveryLimit), std::nullopt;
  if ((limit || arguments.is_quorum) && returns > 0)
    message.table().set("x-delivery-count", Value::of_integer(returns));
  message.table().erase(kRepublished);
  add_claim_headers(message, task, channel_.connection.frame_bytes_max);
  ++channel_.broker.counts.delivered;
  ++last_tag_;
  no_ack ? end(open, End::kAck, {}) : void(open_.emplace_hint(open_.end(), last_tag_, open));
  return Handed{last_tag_, task.attempt > 1, std::move(message)};
}

Refusal Deliveries::settle(std::uint64_t tag, bool multiple, End how) {
  const bool is_all = multiple && tag == 0;
  const auto found = open_.find(tag);
  if (found == open_.end() && !is_all)
    return {Code::kPreconditionFailed, "unknown delivery tag " + std::to_string(tag)};
  const auto last = is_all ? open_.end() : std::next(found);
  for (auto at = multiple ? open_.begin() : found; at != last; at = open_.erase(at)) {
    at->second.at_commit = how;
    channel_.is_transactional ? void(uncommitted_.insert(*at)) : end(at->second, how, kRejected);
  }
  return {};
}

void Deliveries::end_all(End how) {
  for (const auto& [tag, open] : std::exchange(open_, {})) end(open, how, kRejected);
}

void Deliveries::commit(const std::function<void(const Status&)>& each) {
  for (const auto& [tag, open] : std::exchange(uncommitted_, {}))
    end(open, open.at_commit, kRejected, each);
}

void Deliveries::end(const Open& open, End how, std::string_view reason,
                     const std::function<void(const Status&)>& tell) {
  Broker& broker = channel_.broker;
  Ticket ticket = channel_.connection.pending.ticket();
  if (how == End::kAck) {
    return open.receiver->end(open.token, how,
                              [&broker, ticket, tell](const client::OperationResult& result) {
                                broker.counts.late_acks += result.status.ok() ? 0 : 1;
                                if (tell) tell(result.status);
                              });
  }
  ++channel_.connection.messages_added;
  if (how == End::kRequeue && open.is_last_try) how = End::kDead, reason = kDeliveryLimit;
  // What a deleted queue has handed out must not come back into the next one of its name.
  if (!broker.topology().current(*open.queue)) how = End::kDead, reason = {};
  const auto done = [&broker, ticket, tell, how, reason, queue = open.queue,
                     task = open.task](const client::OperationResult& result) {
    if (tell) tell(result.status);
    if (how == End::kDead && result.status.ok())
      broker.dead_lettering.add(queue, {task, reason, ticket});
  };
  open.receiver->end(open.token, how, done,
                     std::string(reason.empty() ? "its queue was deleted" : reason));
}

}  // namespace baton::amqp
