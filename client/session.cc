#include "client/session.h"

#include <algorithm>
#include <set>

#include "client/session_wire.h"
#include "common/base/limits.h"
#include "common/base/wire_features.h"
#include "common/base/wire_ledger.h"

namespace baton::client {
namespace {

constexpr Duration kBackoffFirst = std::chrono::milliseconds(50);
constexpr Duration kBackoffLast = std::chrono::seconds(5);
// A session with claims must attach within the grace period that a restarted center gives to
// leases.
constexpr Duration kBackoffWithClaims = std::chrono::seconds(2);

Status parsed(const Frame& frame, google::protobuf::MessageLite& message) {
  return parse_metadata(frame.metadata, message);
}

// Returns true if the request can be retried unchanged. Another manager may not share an internal
// error.
bool may_repeat(ErrorCode code) { return is_retriable(code) || code == ErrorCode::kInternal; }

std::optional<LostCause> cause_from(v1::LostCause cause) {
  if (cause < v1::LOST_CANCELLED || cause > v1::LOST_MIGRATED) return std::nullopt;
  return static_cast<LostCause>(cause);
}

}  // namespace

Session::Session(Environment& environment, SessionOptions options, SessionEvents events)
    : env_(environment),
      options_(std::move(options)),
      events_(std::move(events)),
      random_(environment.random.fork()),
      id_(random_.uuid()),
      cut_off_(options_.cut_off),
      lines_(options_.queues),
      sender_(operations_, env_.answer_timeout),
      heartbeats_(leases_, options_.lease, env_.answer_timeout, options_.agent.has_value()) {}

// Runs an event handler, notifies the owner, and sends whatever is due.
template <class Event>
void Session::event(Event&& run) {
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
  ChannelOptions options = env_.channel_options(options_.first_manager);
  if (options_.agent) options.retry_max = kAgentHeartbeatEvery / 2;
  channel_ = Channel::create(env_.loop, env_.transport, env_.logger, random_.next(),
                             std::move(options), std::move(events));
  channel_->start();
}

void Session::shutdown() {
  if (stopped_) return;
  for (const Token token : operations_.unstarted()) disown(token);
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

void Session::submit(PendingOperation operation) {
  if (operation.ends_claim()) {
    LeaseTable::Lease* lease = leases_.find(operation.token);
    BATON_CHECK(lease != nullptr && !lease->ending);
    lease->ending = true;
  }
  operation.anticipated = operation.wants_next;
  if (operation.kind == OperationKind::kOutput) {
    const std::string& queue = leases_.find(operation.token)->queue;
    logs_.write(std::move(operation), queue, env_.loop.now());
    cut_off_.ask_always();  // the answer has the queue's log_bytes
  } else if (operation.ends_claim() && logs_.has(operation.token)) {
    logs_.end_with(std::move(operation));
  } else {
    operations_.add(std::move(operation));
  }
  schedule_flush();
}

void Session::end_wait() {
  ending_ = true;
  hurry_heartbeat();  // tells the ledger that the agent is draining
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

Status Session::on_open(const v1::HelloOk& hello) {
  if (options_.agent && !announces(hello, kAgents)) return skip_old_manager();
  too_old_.clear();
  ++env_.metrics.connections_opened;
  manager_ = hello.name();
  takes_renew_ = announces(hello, kBearerClaims);
  takes_agents_ = announces(hello, kAgents);
  bytes_max_ = static_cast<std::size_t>(
      std::max<std::uint64_t>(hello.payload_bytes_max(), kFrameMetadataBytesMax));
  open_ = true;
  going_ = false;
  send_attach();
  return Status();
}

// An old manager would take an agent for a plain consumer. Gives up if all managers are old.
Status Session::skip_old_manager() {
  too_old_.insert(channel_->address().to_string());
  const auto is_old = [this](const Address& manager) {
    return too_old_.contains(manager.to_string());
  };
  if (std::ranges::all_of(env_.managers, is_old)) {
    env_.loop.post([weak = weak_from_this()] {
      if (const auto self = weak.lock())
        self->event([&] { self->events_.on_refused(agents_unsupported()); });
    });
  }
  return agents_unsupported();
}

void Session::on_closed() {
  ++env_.metrics.connections_lost;
  open_ = attached_ = going_ = false;
  attach_request_ = 0;
  lines_.reset();
  ends_.clear();
  cut_off_.connection_lost();
  move_at_ = MonoTime::max();
  sender_.connection_lost();
  heartbeats_.connection_lost();
}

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

v1::Attach Session::next_attach() {
  v1::Attach attach;
  to_wire(AttachSession{SessionId(id_), ConnEpoch(++conn_epoch_), leases_.held(), env_.name, false,
                        options_.agent},
          &attach);
  return attach;
}

void Session::send_attach() {
  const v1::Attach attach = next_attach();
  credit_.attach(leases_.size());
  numbers_.clear();
  attach_request_ = channel_->next_request_id();
  attach_sent_at_ = env_.loop.now();
  channel_->send(v1::ATTACH, attach_request_, attach);
  channel_->set_outstanding(true);
  arm(attach_sent_at_ + heartbeats_.timeout());
}

Status Session::on_attached(const Frame& frame) {
  if (frame.request_id != attach_request_ || attached_) return Status();
  v1::Attached attached;
  BATON_RETURN_IF_ERROR(parsed(frame, attached));
  attach_request_ = 0;
  const Status status = status_from_wire(attached);
  if (!status.ok()) {
    conn_epoch_ = std::max(conn_epoch_, attached.conn_epoch());
    if (options_.agent && status.code() == ErrorCode::kRetryLater) lose_uncertain();
    attach_failed(status);
    return Status();
  }
  ++env_.metrics.attaches;
  attached_ = true;
  unseen_ = false;  // the ledger took back all grants that ATTACH did not list
  failures_ = 0;
  pause_until_ = MonoTime{};
  heartbeats_.attached(env_.loop.now());
  env_.metrics.operations_repeated += operations_.send_all_again();
  logs_.attached_at(manager_);
  std::set<std::uint64_t> kept(attached.kept().begin(), attached.kept().end());
  for (const Token token : leases_.held()) {
    if (!kept.contains(token.value())) lose(token);
  }
  arm(env_.loop.now());
  // The ledger must know an agent's load before its demand, and the agent may have missed a WAKE.
  if (options_.agent && !going_) send_heartbeat(env_.loop.now());
  return Status();
}

// Tries the next manager: immediately while there is an untried one, and with a backoff after that.
void Session::attach_failed(const Status& status) {
  if (!may_repeat(status.code()) && status.code() != ErrorCode::kConflict &&
      status.code() != ErrorCode::kNotFound) {
    events_.on_refused(status);
    return;
  }
  const MonoTime now = env_.loop.now();
  pause(now);
  const bool others = failures_ < static_cast<int>(env_.managers.size());
  const MonoTime again = leases_.size() > 0 || options_.agent
                             ? std::min(pause_until_, now + kBackoffWithClaims)
                             : pause_until_;
  // An agent's operator needs the reason, for example that the name is taken.
  refusal_ = options_.agent
                 ? status
                 : Status(ErrorCode::kUnavailable, "the manager cannot attach the consumer now");
  move_at_ = others ? now : again;
  arm(move_at_);
}

Status Session::on_tasks(const Frame& frame) {
  v1::Tasks tasks;
  BATON_RETURN_IF_ERROR(parsed(frame, tasks));
  if (!attached_ || tasks.conn_epoch() != conn_epoch_) {
    env_.metrics.deliveries_dropped += static_cast<std::uint64_t>(tasks.delivery_size());
    return Status();
  }
  BATON_ASSIGN_OR_RETURN(const auto payloads, cut_deliveries(tasks, frame.payload));
  for (const std::uint64_t number : tasks.died()) {
    if (!numbers_.insert(number)) continue;
    credit_.died();
    ++env_.metrics.grants_died;
  }
  const MonoTime now = env_.loop.now();
  for (int i = 0; i < tasks.delivery_size(); ++i) {
    const v1::Delivery& from = tasks.delivery(i);
    const std::string* queue = lines_.queue_of(from.line());
    if (queue == nullptr)
      return Status(ErrorCode::kInternal, "the manager delivered a task for an unknown line");
    const Token token(from.token());
    if (!numbers_.insert(from.number()) || leases_.find(token) != nullptr || !token) {
      ++env_.metrics.deliveries_dropped;
      continue;
    }
    // The ledger never grants more. The check bounds our memory if the manager is faulty.
    if (leases_.size() >= kSessionWindowMax) {
      return Status(ErrorCode::kInternal, "the manager delivers more than a session may hold");
    }
    ++env_.metrics.deliveries;
    credit_.delivered();
    const Millis lease(from.lease_ms());
    leases_.add(token, TaskId(from.task()), *queue, lease, now);
    if (!cut_off_.knows(*queue)) ask_cut_off(*queue);
    arm(now + LeaseTable::first_heartbeat_after(lease));
    const auto piece = 2 * static_cast<std::size_t>(i);
    events_.on_delivery(
        read_delivery(from, *queue, manager_, payloads[piece], payloads[piece + 1]));
    if (stopped_) return Status();
  }
  return Status();
}

// The manager pushes lost claims, so that the handler can stop before the next heartbeat.
Status Session::on_claims_lost(const Frame& frame) {
  v1::ClaimsLost lost;
  BATON_RETURN_IF_ERROR(parsed(frame, lost));
  for (const v1::LostClaim& claim : lost.claim()) {
    lose(Token(claim.token()), cause_from(claim.cause()));
    if (stopped_) return Status();
  }
  return Status();
}

Status Session::on_operations_done(const Frame& frame) {
  if (!sender_.awaits(frame.request_id)) return Status();
  bool retries = false;
  const auto on_outcome = [&](OpSeq seq, const OperationResult& result) {
    if (stopped_) return;
    if (!may_repeat(result.status.code()))
      return operation_answered(seq, result.status, result.finished_unknown);
    operations_.send_again(seq);
    ++env_.metrics.operations_repeated;
    retries = true;
  };
  BATON_RETURN_IF_ERROR(sender_.on_done(frame, on_outcome));
  if (stopped_) return Status();
  if (retries) {
    pause(env_.loop.now());
  } else {
    failures_ = 0;
  }
  return Status();
}

void Session::operation_answered(OpSeq seq, const Status& status, bool finished_unknown) {
  if (operations_.find(seq) == nullptr) return;  // already answered
  const PendingOperation operation = operations_.take_answered(seq);
  ++env_.metrics.operations_answered;
  if (operation.kind == OperationKind::kOutput) logs_.answered(operation.token, status);
  if (operation.ends_claim()) {
    if (status.code() == ErrorCode::kClaimSuperseded)
      events_.on_lost(operation.token, leases_.lost_cause(operation.token));
    leases_.erase(operation.token);
    credit_.answered(operation.anticipated && status.ok());
    events_.on_answered(operation.token);
  } else if (status.ok()) {
    if (operation.kind == OperationKind::kExtend)
      leases_.extended(operation.token, operation.lease, operation.sent_at);
  } else if (status.code() == ErrorCode::kClaimSuperseded) {
    lose(operation.token);
  }
  // Without its oversized checkpoint a save may be empty, which gets invalid_argument.
  const bool told_instead =
      !operation.instead.ok() && (status.ok() || status.code() == ErrorCode::kInvalidArgument);
  if (stopped_ || !operation.done) return;
  operation.done(OperationResult{told_instead ? operation.instead : status, finished_unknown});
}

Status Session::on_heartbeat_done(const Frame& frame) {
  if (!heartbeats_.awaits(frame.request_id)) return Status();
  v1::HeartbeatDone done;
  BATON_RETURN_IF_ERROR(parsed(frame, done));
  const Status status = status_from_wire(done);
  if (!status.ok()) {
    heartbeat_failed(status);
    return Status();
  }
  ++env_.metrics.heartbeats_answered;
  for (const std::uint64_t token : done.lost()) lose(Token(token));
  heartbeats_.succeeded();
  if (options_.agent) {
    events_.on_orders(agent_orders_from_wire(done.orders()));
    arm(heartbeats_.send_due());
  }
  return Status();
}

void Session::heartbeat_failed(const Status& status) {
  arm(heartbeats_.failed(env_.loop.now()));
  // Attach again: another manager may still reach the center, or the ledger forgot the session.
  if (env_.managers.size() > 1 || !may_repeat(status.code())) move_on(status);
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
        operation_answered(seq, status, false);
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

void Session::demand_refused(std::uint64_t request, const Status& status) {
  if (status.code() == ErrorCode::kNotFound || status.code() == ErrorCode::kConflict)
    return move_on(status);
  if (!may_repeat(status.code())) return events_.on_refused(status);
  credit_.refused();  // the total must be stated again
  Line* line = lines_.demanded_by(request);
  if (line == nullptr || ending_) return;
  send_end_wait(*line);  // the manager may keep a line that the ledger refused
  SessionLines::close(*line);
  line->not_before = env_.loop.now() + backoff(line->failures);
}

// The ledger runs but turns the agent away, usually because another has taken its name. It will not
// say that the leases are over, so the tasks would run on beside their next attempts.
void Session::lose_uncertain() {
  for (const Token token : leases_.held()) {
    const auto* lease = leases_.find(token);
    if (lease != nullptr && lease->uncertain && !lease->ending) lose(token);
  }
}

void Session::lose(Token token, std::optional<LostCause> cause) {
  if (!leases_.lose(token, cause)) return;
  events_.on_lost(token, cause);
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

void Session::advance_logs() {
  if (logs_.empty()) return;
  const ClaimLogs::Turn turn = logs_.advance(env_.loop.now(), attached_, operations_);
  if (turn.next != MonoTime::max()) arm(turn.next);
  for (const OperationCallback& ready : turn.ready) {
    if (!stopped_) ready({});
  }
}

void Session::flush() {
  const bool paused = env_.loop.now() < pause_until_;
  if (attached_ && !paused) {
    // Send operations first, because they may free the slots that the demand asks to fill.
    if (!going_) send_operations();
    if (ending_) {
      end_lines();
    } else if (!going_) {
      state_credit();
    }
  }
  if (paused) arm(pause_until_);
  // An attached session always monitors its manager with pings. After GOODBYE it does so only while
  // answers are outstanding.
  const bool expects =
      attach_request_ != 0 || sender_.in_flight() || heartbeats_.in_flight() || !ends_.empty();
  if (open_) channel_->set_outstanding(expects || (attached_ && !going_));
}

// States increased credit on a line that is already open, because a new line may be refused.
void Session::state_credit() {
  if (const Line* open = lines_.first_open(); open != nullptr) {
    const auto total = restate_ ? credit_.take_restatement() : credit_.take_statement();
    if (total) send_demand(*open, *total);
  }
  restate_ = false;
  open_lines();
}

void Session::open_lines() {
  const MonoTime now = env_.loop.now();
  for (Line* line : lines_.to_open(now)) {
    const auto total = credit_.take_opening();
    if (!total) return;
    lines_.open(*line);
    line->opening = send_demand(*line, *total);
  }
  if (const MonoTime next = lines_.next_try(now); next != MonoTime::max()) arm(next);
}

void Session::end_lines() {
  const MonoTime now = env_.loop.now();
  for (Line* line : lines_.to_end(now)) line->ending = send_end_wait(*line);
  if (const MonoTime next = lines_.next_try(now); next != MonoTime::max()) arm(next);
}

std::uint64_t Session::send_demand(const Line& line, std::uint64_t total) {
  unseen_ = true;
  operations_.forget_anticipation();
  v1::Demand demand;
  to_wire(
      SessionDemand{{}, {}, LineId(line.number), line.queue, options_.lease, total, options_.task},
      &demand);
  const std::uint64_t request = channel_->next_request_id();
  channel_->send(v1::DEMAND, request, demand);
  return request;
}

void Session::send_operations() {
  const MonoTime now = env_.loop.now();
  sender_.flush(bytes_max_, now, [this, now](const v1::Operations& message, auto payload) {
    if (!lines_.any_open()) {  // without an open line the ledger does not raise the credit
      for (const v1::Operation& sent : message.operation())
        operations_.find(OpSeq(sent.seq()))->anticipated = false;
    }
    const std::uint64_t request = channel_->next_request_id();
    channel_->send(v1::OPERATIONS, request, message, payload);
    arm(now + env_.answer_timeout);
    return request;
  });
}

void Session::send_heartbeat(MonoTime now) {
  v1::Heartbeat message;
  if (options_.agent) to_wire(events_.measure_load(), message.mutable_load());
  if (stopped_) return;
  const std::uint64_t request = channel_->next_request_id();
  for (const Token token : heartbeats_.begin(request, now)) message.add_token(token.value());
  ++env_.metrics.heartbeats_sent;
  channel_->send(v1::HEARTBEAT, request, message);
  restate_ = true;  // repairs the credit if the ledger missed a raise
  for (const std::string& queue : leases_.queues()) ask_cut_off(queue);
}

void Session::hurry_heartbeat() {
  if (!options_.agent || stopped_) return;
  heartbeats_.hurry();
  arm(env_.loop.now());
}

void Session::ask_cut_off(const std::string& queue) {
  const MonoTime now = env_.loop.now();
  if (!cut_off_.may_ask(queue, now)) return;
  v1::Query query;
  query.mutable_queue_show()->set_queue(queue);
  const std::uint64_t request = channel_->next_request_id();
  cut_off_.asked(request, queue, now);
  channel_->send(v1::QUERY, request, query);
}

Status Session::on_answer(const Frame& frame) {
  v1::Answer answer;
  BATON_RETURN_IF_ERROR(parsed(frame, answer));
  std::optional<CutOff> rule;
  if (answer.code() == v1::OK) {
    const bool finish = answer.queue().settings().cut_off() == v1::CUT_OFF_FINISH;
    rule = finish ? CutOff::kFinish : CutOff::kStop;
    if (const v1::QueueDetail& queue = answer.queue(); queue.settings().has_log_bytes())
      logs_.set_limit(queue.info().name(), queue.settings().log_bytes());
  }
  cut_off_.answered(frame.request_id, rule);
  return Status();
}

std::uint64_t Session::send_end_wait(const Line& line) {
  v1::EndWait message;
  message.set_line(line.number);
  const std::uint64_t request = channel_->next_request_id();
  channel_->send(v1::END_WAIT, request, message);
  ends_.insert(request);
  return request;
}

// Handles WAIT_ENDED. Once all lines have ended, every grant has arrived.
void Session::wait_over(std::uint64_t request) {
  if (ends_.erase(request) == 0 || !ends_.empty() || lines_.any_open()) return;
  if (!going_) unseen_ = false;  // a stopping manager may have missed the last grants
}

// Sends a last ATTACH without waiting for the answer. The listed claims remain until their leases
// expire; the ledger takes back all other grants.
void Session::take_leave() {
  v1::Attach attach = next_attach();
  attach.set_leaving(true);
  channel_->send(v1::ATTACH, channel_->next_request_id(), attach);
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

void Session::move_on(Status reason) {
  if (!open_) return;
  open_ = attached_ = false;  // stop using this connection
  channel_->reconnect(std::move(reason));
}

// ---- time -----------------------------------------------------------------------------------

MonoTime Session::answer_due() const {
  const MonoTime attach =
      attach_request_ != 0 ? attach_sent_at_ + heartbeats_.timeout() : MonoTime::max();
  return std::min({attach, heartbeats_.answer_due(), sender_.answer_due()});
}

void Session::on_timer() {
  const MonoTime now = env_.loop.now();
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
