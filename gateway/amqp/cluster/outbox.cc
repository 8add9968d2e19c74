#include "gateway/amqp/cluster/outbox.h"

#include <utility>

#include "common/base/hashes/key_hash.h"
#include "gateway/amqp/routing/dead_letter.h"
#include "gateway/amqp/routing/exchange_types.h"

namespace baton::amqp {
namespace {

constexpr std::size_t kOutboxTasksMax = 2048;
constexpr std::size_t kOutboxBytesMax = std::size_t{4} << 20;

}  // namespace

void Outbox::post(Message message, Routes routes, std::string key, Done done, bool is_dead_letter) {
  // As in RabbitMQ, a negative x-delay says that the message has waited, and delays it no further.
  const Millis delay = routes.delayed.empty() ? Millis(0) : delay_of(message);
  if (delay > Millis(0))
    message.table().set("x-delay",
                        Value::of_integer(-delay.count(), delay.count() <= INT32_MAX ? 'I' : 'l'));
  if (is_dead_letter) shorten_deaths(message, registry_.headers_bytes_max());
  std::string headers = message.headers();
  waiting_.push_back(std::make_shared<Posting>(
      Posting{std::move(message), std::move(headers), std::move(routes), std::move(key),
              std::move(done), loop_.now(), delay, is_dead_letter}));
  feed();
}

void Outbox::post_dead_letter(Message message, const Queue& queue, std::string_view reason,
                              std::string key, Done done) {
  make_dead_letter(message, queue, reason, loop_.wall_now());
  Routes routes = registry_.route(queue.stored.vhost(), message);
  const std::size_t reached = routes.queues.size();
  if (reached == 0 && queue.arguments.keeps_dead_letters)
    return done({ErrorCode::kNotFound, "they reach no queue"});
  break_circles(message, routes.queues);
  if (reached == 0) drops_.add(DropReason::kDeadLetterUnroutable, queue.name);
  drops_.add(DropReason::kDeadLetterCycle, queue.name, reached - routes.queues.size());
  post(std::move(message), std::move(routes), std::move(key), std::move(done),
       /*is_dead_letter=*/true);
}

void Outbox::feed() {
  if (std::exchange(is_held_, true)) return;
  while (!waiting_.empty()) {
    const std::shared_ptr<Posting> posting = waiting_.front();
    if (posting->next == posting->routes.queues.size()) {
      waiting_.pop_front();
      settle(*posting, {});
      continue;
    }
    if (tasks_ >= kOutboxTasksMax || bytes_ >= kOutboxBytesMax) break;
    const QueuePtr& queue = posting->routes.queues[posting->next];
    LengthLimits::Verdict room = LengthLimits::Verdict::kTaken;
    if (queue->arguments.rejects_publishes()) {
      room = length_limits_.take(queue, posting->message.body.size(), posting->arrived,
                                 [self = shared_from_this()] {
                                   self->is_held_ = false;
                                   self->feed();
                                 });
    }
    if (room == LengthLimits::Verdict::kWait) return;
    ++posting->next;
    if (room == LengthLimits::Verdict::kTaken) {
      produce(posting, queue);
      continue;
    }
    posting->status = {ErrorCode::kConflict, "the queue is full"};
    const QueueArguments& arguments = queue->arguments;
    if (arguments.overflow == Overflow::kRejectPublishDlx && arguments.dead_letter_exchange &&
        !posting->is_dead_letter) {
      post_dead_letter(posting->message, *queue, kMaxLength, posting->key,
                       [&drops = drops_, queue](const Status& status) {
                         if (!status.ok()) drops.add(DropReason::kOverflow, queue->name);
                       });
    } else if (!posting->is_dead_letter) {
      drops_.add(DropReason::kOverflow, queue->name);
    }
  }
  is_held_ = false;
  if (waiting_.empty() && on_room_) std::exchange(on_room_, nullptr)();
}

void Outbox::produce(const std::shared_ptr<Posting>& posting, const QueuePtr& queue) {
  const bool is_last = posting->next == posting->routes.queues.size();
  const auto take = [is_last](std::string& text) { return is_last ? std::move(text) : text; };
  TaskOptions options{.key = posting->key, .headers = take(posting->headers)};
  Message::set_use(options.headers, queue->stored.use());
  // A queue of the pool remembers the keys of its earlier uses.
  if (queue->is_pooled() && !options.key.empty())
    options.key = to_string(key_hash(options.key)) + std::to_string(queue->stored.use());
  if (posting->routes.delayed.contains(queue.get())) options.delay = posting->delay;
  queue->arguments.fill(posting->message.properties, options, registry_.has_level_7());
  const std::size_t bytes = posting->message.body.size() + options.headers.size();
  ++posting->open;
  ++tasks_;
  bytes_ += bytes;
  login_->producers().produce(
      queue->tasks, take(posting->message.body), std::move(options),
      [self = shared_from_this(), posting, queue, bytes](const client::ProduceOutcome& outcome) {
        --self->tasks_;
        self->bytes_ -= bytes;
        if (queue->arguments.rejects_publishes()) self->length_limits_.settled(queue);
        self->feed();
        settle(*posting, outcome.status);
      });
}

void Outbox::settle(Posting& posting, const Status& status) {
  if (!status.ok()) posting.status = status;
  if (--posting.open == 0) std::exchange(posting.done, nullptr)(posting.status);
}

}  // namespace baton::amqp
