// The part of Session that asks for tasks and receives them.
#include <utility>

#include "client/consumer/session.h"
#include "client/consumer/session_wire.h"
#include "common/base/limits.h"
#include "common/base/wire/wire_ledger.h"

namespace baton::client {

// States increased credit on a line that is already open, because a new line may be refused.
void Session::state_credit() {
  const bool restate = std::exchange(restate_, false);
  const Line* open = lines_.first_open();
  // If the operations in flight raise the ledger's total as high, it would ignore ours.
  if (open == nullptr || (!restate && operations_.anticipates(credit_.missing()))) return;
  const auto total = restate ? credit_.take_restatement() : credit_.take_statement();
  if (total) send_demand(*open, *total);
}

void Session::open_lines() {
  const MonoTime now = env_.loop.now();
  for (Line* line : lines_.to_open(now)) {
    const auto total = credit_.take_opening();
    // A busy worker names its queues all the same, or those without a claim would seem to lack one.
    if (!total && !(lines_.size() > 1 && credit_.attached_with_claims())) return;
    lines_.open(*line);
    line->opening = send_demand(*line, total.value_or(0));
  }
  if (const MonoTime next = lines_.next_try(now); next != MonoTime::max()) arm(next);
}

void Session::confirm_demand(std::shared_ptr<void> ticket) {
  demand_ticket_ = std::move(ticket);
  demand_heartbeat_sent_ = false;
  schedule_flush();
}

void Session::send_heartbeat_behind_demand() {
  if (heartbeats_.in_flight()) return;  // Its answer causes another flush.
  demand_heartbeat_sent_ = true;
  send_heartbeat(env_.loop.now());
  arm(heartbeats_.answer_due());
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

void Session::demand_refused(std::uint64_t request, const Status& status) {
  if (status.code() == ErrorCode::kNotFound || status.code() == ErrorCode::kConflict)
    return move_on(status);
  Line* line = lines_.demanded_by(request);
  if (status.code() == ErrorCode::kDenied && line != nullptr) {
    // This queue's work would be in vain, and the heartbeat that says so may be far off.
    for (const Token token : leases_.held()) {
      const auto* lease = leases_.find(token);
      if (lease != nullptr && !lease->ending && *lease->queue == line->queue) lose(token);
    }
  }
  if (!may_repeat(status.code())) return events_.on_refused(status);
  credit_.refused();  // the total must be stated again
  if (line == nullptr || ending_) return;
  send_end_wait(*line);  // the manager may keep a line that the ledger refused
  SessionLines::close(*line);
  line->not_before = env_.loop.now() + backoff(line->failures);
  report_retries(status, line->failures);
}

Status Session::on_tasks(const Frame& frame) {
  v1::Tasks tasks;
  BATON_RETURN_IF_ERROR(parse_metadata(frame.metadata, tasks));
  if (!attached_ || tasks.conn_epoch() != conn_epoch_) {
    env_.metrics.deliveries_dropped += sum_of_run_sizes(tasks.delivery());
    return Status();
  }
  std::string_view payload = frame.payload;
  BATON_RETURN_IF_ERROR(check_deliveries(tasks, payload));
  for (const std::uint64_t number : tasks.died()) {
    if (!numbers_.insert(number)) continue;
    credit_.died();
    ++env_.metrics.grants_died;
  }
  const MonoTime now = env_.loop.now();
  for (const v1::Delivery& run : tasks.delivery()) {
    if (!stopped_) BATON_RETURN_IF_ERROR(take_run(run, tasks.uid_base(), payload, now));
  }
  pass_on_in_order(numbers_.through(), now);
  return Status();
}

void Session::pass_on_in_order(std::uint64_t through, MonoTime now) {
  while (!stopped_ && !early_.empty() && early_.begin()->first <= through) {
    const Token token = early_.begin()->second.token;
    const bool was_lost = lost(token);
    events_.on_delivery(std::move(early_.extract(early_.begin()).mapped()), now);
    if (was_lost && !stopped_) events_.on_lost(token, std::nullopt);
  }
}

// Takes one task or a run of them, and removes their bytes from the front of `payload`.
Status Session::take_run(const v1::Delivery& run, std::uint64_t uid_base, std::string_view& payload,
                         MonoTime now) {
  const std::string* queue = lines_.queue_of(run.line());
  if (queue == nullptr)
    return Status(ErrorCode::kInternal, "the manager delivered a task for an unknown line");
  if (!cut_off_.knows(*queue)) ask_cut_off(*queue);
  arm(now + LeaseTable::first_heartbeat_after(Millis(run.lease_ms())));
  for (std::uint32_t i = 0; i < run_size(run) && !stopped_; ++i) {
    Delivery delivery = read_delivery(run, i, *queue, manager_, payload);
    delivery.uid_base = uid_base;
    const Token token = delivery.token;
    if (!numbers_.insert(run.number() + i) || leases_.find(token) != nullptr || !token) {
      ++env_.metrics.deliveries_dropped;
      continue;
    }
    // The ledger never grants more. The check bounds our memory if the manager is faulty.
    if (leases_.size() >= kSessionWindowMax) {
      return Status(ErrorCode::kInternal, "the manager delivers more than a session may hold");
    }
    ++env_.metrics.deliveries;
    credit_.delivered();
    leases_.add(token, delivery.task, *queue, delivery.lease, now);
    if (options_.keeps_order && (!early_.empty() || run.number() + i > numbers_.through())) {
      if (early_.empty() && !options_.of_door) arm(early_until_ = now + Millis(100));
      early_.emplace(run.number() + i, std::move(delivery));
    } else {
      events_.on_delivery(std::move(delivery), now);
    }
  }
  return Status();
}

void Session::end_lines() {
  const MonoTime now = env_.loop.now();
  for (Line* line : lines_.to_end(now)) line->ending = send_end_wait(*line);
  if (const MonoTime next = lines_.next_try(now); next != MonoTime::max()) arm(next);
}

std::uint64_t Session::send_end_wait(const Line& line) {
  v1::EndWait message;
  message.set_line(line.number);
  message.set_after_demand(once_);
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

}  // namespace baton::client
