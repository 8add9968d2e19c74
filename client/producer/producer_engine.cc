#include "client/producer/producer_engine.h"

#include <algorithm>

#include "common/base/check.h"
#include "common/base/limits.h"

namespace baton::client {
namespace {

// Longer than a round of attempts at all managers. After that, the one that said it is gone.
constexpr Duration kNoShardToldFor = std::chrono::seconds(10);

}  // namespace

ProducerEngine::ProducerEngine(Environment& environment, ProducerOptions options, Settled settled)
    : env_(environment),
      options_(options),
      settled_(std::move(settled)),
      random_(environment.random.fork()),
      producer_(random_.uuid()) {}

// Runs an event handler, then sends requests, runs callbacks and sets the timer.
template <class Event>
void ProducerEngine::event(Event&& run) {
  if (stopped_) return;
  const auto self = shared_from_this();  // a callback may drop the last reference
  ++depth_;
  run();
  flush();
  deliver();
  --depth_;
  if (!stopped_) arm();
}

// Flushes once per loop turn, so that the tasks produced in one turn are batched.
void ProducerEngine::schedule_flush() {
  if (flush_scheduled_ || stopped_) return;
  flush_scheduled_ = true;
  env_.loop.post([weak = weak_from_this()] {
    const auto self = weak.lock();
    if (!self) return;
    self->flush_scheduled_ = false;
    self->event([] {});
  });
}

void ProducerEngine::start() {
  const std::weak_ptr<ProducerEngine> weak = weak_from_this();
  ChannelEvents events;
  events.on_open = [weak](const v1::HelloOk& hello) {
    const auto self = weak.lock();
    return self && !self->stopped_ ? self->on_open(hello)
                                   : Status(ErrorCode::kUnavailable, "the producer is gone");
  };
  events.on_frame = [weak](const Frame& frame) {
    if (const auto self = weak.lock()) self->event([&] { self->on_frame(frame); });
  };
  events.on_goodbye = [weak] {
    if (const auto self = weak.lock()) self->event([&] { self->going_ = true; });
  };
  events.on_closed = [weak](const Status& reason) {
    if (const auto self = weak.lock()) self->event([&] { self->on_closed(reason); });
  };
  events.on_locked_out = [weak](const Status&) {
    if (const auto self = weak.lock()) self->event([&] { self->expire(MonoTime::max()); });
  };
  channel_ = Channel::create(env_.loop, env_.transport, env_.logger, random_.next(),
                             env_.task_channel_options(), std::move(events));
  channel_->start();
}

void ProducerEngine::shutdown() {
  if (stopped_) return;
  stopped_ = true;
  env_.loop.cancel(timer_);
  items_.clear();
  window_ = {};
  ring_.clear();
  queues_.clear();
  settled_now_.clear();
  on_closed_.clear();
  // The channel must not be destroyed inside one of its own callbacks.
  if (depth_ > 0) {
    channel_->stop(Status(ErrorCode::kUnavailable, "the producer is gone"));
    env_.loop.post([channel = std::shared_ptr<Channel>(std::move(channel_))] {});
  } else {
    channel_.reset();
  }
}

void ProducerEngine::add(std::span<NewTask> tasks) {
  if (stopped_) return;
  const MonoTime deadline =
      env_.loop.now() + std::min<Duration>(options_.timeout, kProducerIdleMax);
  for (NewTask& task : tasks) add(std::move(task), deadline);
  schedule_flush();
}

void ProducerEngine::add(NewTask&& task, MonoTime deadline) {
  Queue* previous = items_.empty() ? nullptr : items_.back()->queue;
  if (spare_.empty()) spare_.emplace_back();
  items_.splice(items_.end(), spare_, spare_.begin());
  Item& item = items_.back().emplace(std::move(task));
  item.self = std::prev(items_.end());
  item.deadline = deadline;
  item.queue = previous != nullptr && previous->name == item.queue_name ? previous
                                                                        : &queues_[item.queue_name];
  if (item.queue->unsettled++ == 0) {  // a queue with other items has a valid name
    item.queue->name = item.queue_name;
    if (Status bad = validate_queue_name(item.queue_name); !bad.ok())
      item.last_error = std::move(bad);
  }
  if (closing_) item.last_error = Status(ErrorCode::kConflict, "the producer is closed");
  if (!item.last_error.ok()) return give_up(item, item.last_error);
  if (item.queue->waiting.empty()) ring_.push_back(item.queue);
  item.queue->waiting.push_back(&item);
}

void ProducerEngine::close(std::function<void()> done) {
  if (stopped_) return;
  closing_ = true;
  on_closed_.push_back(std::move(done));
  schedule_flush();
}

// ---- events of the channel ------------------------------------------------------------------

Status ProducerEngine::on_open(const v1::HelloOk& hello) {
  // The shard must be known before sending, because it decides whether a later resend is plain or
  // moved. A manager without a shard would refuse the tasks anyway.
  if (hello.shard() == 0) {
    no_shard_ = {ErrorCode::kUnavailable,
                 "manager " + hello.name() +
                     " cannot store tasks yet: it lacks the center, or other copies of its shard; "
                     "or its disk is full or slow, or was within the last minute; "
                     "or it is being drained, and no other manager can take them",
                 ErrorCause::kCannotStore};
    no_shard_until_ = env_.loop.now() + kNoShardToldFor;
    return no_shard_;
  }
  no_shard_until_ = {};
  ++env_.metrics.connections_opened;
  shard_ = ShardId(hello.shard());
  payload_bytes_max_ = static_cast<std::size_t>(hello.payload_bytes_max());
  features_ = PeerFeatures(hello);
  going_ = false;
  limit_ = {};
  schedule_flush();
  return Status();
}

void ProducerEngine::on_closed(const Status& reason) {
  if (!finished_) ++env_.metrics.connections_lost;
  for (const auto& [id, request] : in_flight_) {
    for (std::uint64_t seq = request.seq; seq < request.seq + request.count; ++seq) {
      Item* item = window_.find(seq);
      if (item == nullptr) continue;
      if (std::ranges::find(item->maybe_at, shard_) == item->maybe_at.end()) {
        item->maybe_at.push_back(shard_);
      }
      item->last_error = reason;
      window_.mark_for_resend(seq);
    }
  }
  in_flight_.clear();
  in_flight_bytes_ = 0;
}

void ProducerEngine::on_frame(const Frame& frame) {
  if (frame.type == v1::PRODUCED) {
    on_produced(frame);
  } else if (frame.type == v1::ERROR && frame.request_id != 0) {
    on_error(frame);
  }
}

// ---- time -----------------------------------------------------------------------------------

void ProducerEngine::expire(MonoTime now) {
  while (!items_.empty() && items_.front()->deadline <= now) {
    Item& item = *items_.front();
    if (item.seq == 0) {  // the oldest item overall is also first in its queue
      Queue& queue = *item.queue;
      BATON_CHECK(queue.waiting.front() == &item);
      queue.waiting.pop_front();
      if (queue.waiting.empty()) std::erase(ring_, &queue);
    }
    const bool in_flight = window_.in_flight(item.seq);
    Status why = item.last_error;
    if (why.ok() && !channel_->is_open())
      why = now < no_shard_until_ ? no_shard_ : channel_->last_error();
    if (why.ok() && !in_flight && now < pause_until_) why = pause_reason_;
    if (why.ok()) why = Status(ErrorCode::kDeadlineExceeded, "no answer in time");
    give_up(item, std::move(why), in_flight);
  }
}

void ProducerEngine::on_timer() {
  const MonoTime now = env_.loop.now();
  expire(now);
  if (now >= tell_resolved_at_) send_resolved();
  if (now >= answer_due()) {
    channel_->reconnect(Status(ErrorCode::kDeadlineExceeded, "the manager does not answer"));
  }
}

// Returns when the oldest request times out and the next manager is tried, or MonoTime::max() if
// there is no request or no other manager.
MonoTime ProducerEngine::answer_due() const {
  if (in_flight_.empty() || !env_.has_other_managers() || !channel_->is_open()) {
    return MonoTime::max();
  }
  return in_flight_.begin()->second.sent_at + env_.answer_timeout;
}

void ProducerEngine::arm() {
  MonoTime next = std::min({tell_resolved_at_, send_gathered_at_, answer_due()});
  if (!items_.empty()) next = std::min(next, items_.front()->deadline);
  const bool paused = pause_until_ > env_.loop.now() && (window_.has_resends() || !ring_.empty());
  if (paused) next = std::min(next, pause_until_);
  // Keep an earlier timer: a needless wake-up is cheaper than moving the timer after every event.
  if (timer_ != 0 && timer_at_ <= next) return;
  env_.loop.cancel(timer_);
  timer_ = 0;
  if (next == MonoTime::max()) return;
  timer_at_ = next;
  timer_ = env_.loop.call_at(next, [weak = weak_from_this()] {
    const auto self = weak.lock();
    if (!self) return;
    self->timer_ = 0;
    self->event([&] { self->on_timer(); });
  });
}

}  // namespace baton::client
