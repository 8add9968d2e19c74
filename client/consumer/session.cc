#include "client/consumer/session.h"

#include <algorithm>

#include "client/consumer/session_wire.h"

namespace baton::client {
namespace {

constexpr Duration kBackoffFirst = std::chrono::milliseconds(50);
constexpr Duration kBackoffLast = std::chrono::seconds(5);
constexpr Duration kDoorPingInterval = std::chrono::seconds(5);

}  // namespace

Session::Session(Environment& environment, SessionOptions options, SessionEvents events)
    : env_(environment),
      options_(std::move(options)),
      events_(std::move(events)),
      random_(environment.random.fork()),
      id_(random_.uuid()),
      cut_off_(options_.cut_off),
      name_(env_.name),
      lines_(options_.queues),
      sender_(operations_, env_.answer_timeout),
      heartbeats_(leases_, options_.lease, env_.answer_timeout, options_.agent.has_value()) {}

// Runs an event handler, notifies the owner, and sends whatever is due.
void Session::event(const Closure& run) {
  if (stopped_) return;
  const auto self = shared_from_this();  // the owner may drop the session in a callback
  ++depth_;
  run();
  if (!stopped_ && events_.on_change) events_.on_change();
  if (!stopped_) advance_logs();
  if (!stopped_) flush();
  --depth_;
}

void Session::start() {
  const std::weak_ptr<Session> weak = weak_from_this();
  ChannelEvents events;
  events.fill_hello = fill_session_hello;
  events.on_open = [weak](const v1::HelloOk& hello) {
    const auto self = weak.lock();
    if (!self || self->stopped_) return Status(ErrorCode::kUnavailable, "the consumer is gone");
    return self->on_open(hello);
  };
  events.on_frame = [weak](const Frame& frame) {
    if (const auto self = weak.lock()) self->event([&] { self->on_frame(frame); });
  };
  events.on_goodbye = [weak] {
    if (const auto self = weak.lock()) self->event([&] { self->going_ = true; });
  };
  events.on_closed = [weak](const Status&) {
    if (const auto self = weak.lock()) self->event([&] { self->on_closed(); });
  };
  events.on_locked_out = [weak](const Status& why) {
    if (const auto self = weak.lock()) self->event([&] { self->events_.on_refused(why); });
  };
  ChannelOptions options = env_.task_channel_options(options_.first_manager);
  if (options_.agent) options.retry_max = kAgentHeartbeatEvery / 2;
  if (options_.of_door) {
    options.retry_max = std::chrono::seconds(1);
    options.ping_interval = kDoorPingInterval;
    options.dead_after = 3 * kDoorPingInterval;
  }
  channel_ = Channel::create(env_.loop, env_.transport, env_.logger, random_.next(),
                             std::move(options), std::move(events));
  channel_->start();
}

void Session::shutdown() {
  if (stopped_) return;
  // Acks that were only waiting for company must not be lost.
  if (attached_ && operations_.has_to_send()) send_operations_now(env_.loop.now());
  for (const Token token : operations_.unstarted()) disown(token);
  for (const auto& [number, delivery] : early_) disown(delivery.token);
  if (attached_ && (unseen_ || options_.agent)) take_leave();
  stopped_ = true;
  env_.loop.cancel(timer_);
  channel_->stop(Status(ErrorCode::kUnavailable, "the consumer is gone"));
  // The channel must not be destroyed inside one of its own callbacks.
  if (depth_ > 0) {
    env_.loop.post([channel = std::shared_ptr<Channel>(std::move(channel_))] {});
  } else {
    channel_.reset();
  }
}

// ---- calls from the owner -------------------------------------------------------------------

void Session::set_window(std::size_t window) {
  if (!credit_.set_window(window)) return;
  schedule_flush();
}

void Session::end_wait() {
  ending_ = true;
  hurry_heartbeat();  // tells the ledger that the agent is draining
  schedule_flush();
}

void Session::wait_on(const std::vector<std::string>& queues, const std::string& name, bool once) {
  BATON_CHECK(depth_ == 0);
  // Only an attach tells the ledger a name, or takes back credit that earlier lines have left.
  if (open_ && (name != name_ || credit_.ahead() > 1)) {
    channel_.reset();
    on_closed();
    start();
  }
  lines_.replace(queues);
  name_ = name;
  once_ = once;
  ending_ = false;
  schedule_flush();
}

void Session::disown(Token token) {
  leases_.erase(token);
  unseen_ = true;
}

std::vector<OperationCallback> Session::abandon() {
  for (const Token token : operations_.unstarted()) disown(token);
  std::vector<OperationCallback> callbacks = operations_.abandon();
  logs_.abandon(callbacks);
  return callbacks;
}

bool Session::lost(Token token) {
  const LeaseTable::Lease* lease = leases_.find(token);
  return lease == nullptr || lease->lost;
}

// ---- events of the channel ------------------------------------------------------------------

void Session::on_frame(const Frame& frame) {
  Status status;
  switch (frame.type) {
    case v1::ATTACHED:
      status = on_attached(frame);
      break;
    case v1::TASKS:
      status = on_tasks(frame);
      break;
    case v1::CLAIMS_LOST:
      status = on_claims_lost(frame);
      break;
    case v1::OPERATIONS_DONE:
      status = on_operations_done(frame);
      break;
    case v1::HEARTBEAT_DONE:
      status = on_heartbeat_done(frame);
      break;
    case v1::WAKE:
      hurry_heartbeat();
      break;
    case v1::ANSWER:
      status = on_answer(frame);
      break;
    case v1::WAIT_ENDED:
      if (Line* line = lines_.ended_by(frame.request_id)) SessionLines::close(*line);
      wait_over(frame.request_id);
      break;
    case v1::ERROR:
      on_error(frame);
      break;
    default:
      break;
  }
  if (!status.ok()) move_on(status);  // the manager violated the protocol
}

void Session::on_error(const Frame& frame) {
  const Status status = read_error(frame.metadata);
  const MonoTime now = env_.loop.now();
  if (frame.request_id == 0) return;  // the manager is about to close the connection
  if (cut_off_.answered(frame.request_id, std::nullopt)) return;
  ends_.erase(frame.request_id);
  if (frame.request_id == attach_request_) {
    attach_request_ = 0;
    attach_failed(status);
  } else if (heartbeats_.awaits(frame.request_id)) {
    heartbeat_failed(status);
  } else if (sender_.awaits(frame.request_id)) {
    for (const OpSeq seq : sender_.take(frame.request_id)) {
      if (may_repeat(status.code()) || status.code() == ErrorCode::kNotFound) {
        operations_.send_again(seq);
      } else {
        operation_answered(seq, {status});
        if (stopped_) return;
      }
    }
    pause(now);
    if (status.code() == ErrorCode::kNotFound) move_on(status);
  } else if (Line* line = lines_.ended_by(frame.request_id)) {
    line->ending = 0;
    line->not_before = now + backoff(line->failures);
  } else {
    demand_refused(frame.request_id, status);
  }
}

// ---- sending --------------------------------------------------------------------------------

void Session::schedule_flush() {
  if (flush_scheduled_ || stopped_ || depth_ > 0) return;
  flush_scheduled_ = true;
  env_.loop.post([weak = weak_from_this()] {
    const auto self = weak.lock();
    if (!self) return;
    self->flush_scheduled_ = false;
    self->event([] {});
  });
}

void Session::flush() {
  const bool paused = env_.loop.now() < pause_until_;
  if (attached_ && !paused) {
    // The total goes first, so that the ledger adds the raises of these operations to it.
    if (!going_ && !ending_) state_credit();
    if (!going_) send_operations();
    if (!going_ && !ending_) open_lines();
    if (demand_ticket_ && !going_) send_heartbeat_behind_demand();
    ending_ |= once_ && lines_.any_open();
    if (ending_) end_lines();
  }
  if (paused) arm(pause_until_);
  // An attached session always monitors its manager with pings. After GOODBYE it does so only while
  // answers are outstanding.
  const bool expects =
      attach_request_ != 0 || sender_.in_flight() || heartbeats_.in_flight() || !ends_.empty();
  if (open_) channel_->set_outstanding(expects || (attached_ && !going_));
}

// Returns an exponential backoff with jitter, and counts the failure.
Duration Session::backoff(int& failures) {
  const Duration most =
      std::min<Duration>(kBackoffFirst * (1 << std::min(failures, 8)), kBackoffLast);
  ++failures;
  return most / 2 + Duration(static_cast<std::int64_t>(
                        random_.below(static_cast<std::uint64_t>(most.count() / 2))));
}

void Session::pause(MonoTime now) { pause_until_ = now + backoff(failures_); }

void Session::report_retries(const Status& why, int failures) {
  constexpr int kFailuresReported = 4;
  const MonoTime now = env_.loop.now();
  if (stopped_ || !events_.on_retrying || why.code() != ErrorCode::kRetryLater ||
      failures < kFailuresReported || now < report_retries_from_)
    return;
  report_retries_from_ = now + std::chrono::minutes(1);
  events_.on_retrying(why);
}

// ---- time -----------------------------------------------------------------------------------

MonoTime Session::answer_due() const {
  const MonoTime attach =
      attach_request_ != 0 ? attach_sent_at_ + heartbeats_.timeout() : MonoTime::max();
  return std::min({attach, heartbeats_.answer_due(), sender_.answer_due()});
}

void Session::on_timer() {
  const MonoTime now = env_.loop.now();
  if (!early_.empty() && now >= early_until_) pass_on_in_order(UINT64_MAX, now);
  if (stopped_) return;
  const LeaseTable::Expired expired =
      leases_.expire(now, [this](const std::string& queue) { return cut_off_.goes_on(queue); });
  for (const Token token : expired.lost) {
    events_.on_lost(token, LostCause::kLease);
    if (stopped_) return;
  }
  for (const Token token : expired.uncertain) {
    events_.on_uncertain(token);
    if (stopped_) return;
  }
  if (!open_) return;
  if (now >= answer_due()) {
    move_on(Status(ErrorCode::kDeadlineExceeded, "the manager does not answer"));
  } else if (now >= move_at_) {
    move_on(refusal_);
  } else if (attached_ && !going_ && now >= heartbeats_.send_due()) {
    send_heartbeat(now);
  }
}

MonoTime Session::next_check(MonoTime now) const {
  MonoTime next = leases_.deadline();
  if (!open_) return next;
  next = std::min(next, answer_due());
  if (!early_.empty()) next = std::min(next, early_until_);
  if (attached_ && !going_) next = std::min(next, heartbeats_.send_due());
  if (pause_until_ > now) next = std::min(next, pause_until_);
  return std::min(next, move_at_);
}

// Ensures that on_timer() runs no later than `at`.
void Session::arm(MonoTime at) {
  if (timer_ != 0 && timer_at_ <= at) return;
  env_.loop.cancel(timer_);
  timer_at_ = at;
  timer_ = env_.loop.call_at(at, [weak = weak_from_this()] {
    const auto self = weak.lock();
    if (!self || self->stopped_) return;
    self->timer_ = 0;
    self->event([&] { self->on_timer(); });
    if (self->stopped_) return;
    const MonoTime next = self->next_check(self->env_.loop.now());
    if (next != MonoTime::max()) self->arm(next);
  });
}

}  // namespace baton::client
