// The part of Session that keeps and ends claims: operations, heartbeats and losses.
#include <utility>

#include "client/consumer/session.h"
#include "common/base/wire/wire_ledger.h"

namespace baton::client {
namespace {

std::optional<LostCause> cause_from(v1::LostCause cause) {
  if (cause < v1::LOST_CANCELLED || cause > v1::LOST_MIGRATED) return std::nullopt;
  return static_cast<LostCause>(cause);
}

}  // namespace

void Session::submit(PendingOperation&& operation) {
  if (operation.ends_claim()) {
    LeaseTable::Lease* lease = leases_.find(operation.token);
    BATON_CHECK(lease != nullptr && !lease->ending);
    lease->ending = true;
  }
  operation.anticipated = operation.wants_next;
  if (operation.kind == OperationKind::kOutput) {
    const std::string& queue = *leases_.find(operation.token)->queue;
    logs_.write(std::move(operation), queue, env_.loop.now());
    cut_off_.ask_always();  // the answer has the queue's log_bytes
  } else if (operation.ends_claim() && logs_.has(operation.token)) {
    logs_.end_with(std::move(operation));
  } else {
    operations_.add(std::move(operation));
  }
  schedule_flush();
}

void Session::advance_logs() {
  if (logs_.empty()) return;
  const ClaimLogs::Turn turn = logs_.advance(env_.loop.now(), attached_, operations_);
  if (turn.next != MonoTime::max()) arm(turn.next);
  for (const OperationCallback& ready : turn.ready) {
    if (!stopped_) ready({});
  }
}

void Session::send_operations() {
  if (!operations_.has_to_send()) return;
  const MonoTime now = env_.loop.now();
  if (const MonoTime until = sender_.gathers_until(); now < until) return arm(until);
  send_operations_now(now);
}

void Session::send_operations_now(MonoTime now) {
  sender_.flush(bytes_max_, features_, now,
                [this, now](const v1::Operations& message, auto payload) {
                  const std::uint64_t request = channel_->next_request_id();
                  channel_->send(v1::OPERATIONS, request, message, payload);
                  arm(now + env_.answer_timeout);
                  return request;
                });
  // Without an open line the ledger does not raise the credit.
  if (!lines_.any_open()) operations_.forget_anticipation();
}

Status Session::on_operations_done(const Frame& frame) {
  if (!sender_.awaits(frame.request_id)) return Status();
  Status retried;
  const auto on_outcome = [&](OpSeq seq, const OperationResult& result) {
    if (stopped_) return;
    if (!may_repeat(result.status.code())) return operation_answered(seq, result);
    operations_.send_again(seq);
    ++env_.metrics.operations_repeated;
    retried = result.status;
  };
  BATON_RETURN_IF_ERROR(sender_.on_done(frame, on_outcome));
  if (stopped_) return Status();
  if (!retried.ok()) {
    pause(env_.loop.now());
    report_retries(retried, failures_);
    if (stopped_) return Status();
    // This manager's disk may be full, while another has room for the results.
    constexpr int kRefusalsMax = 4;
    if (retried.code() == ErrorCode::kRetryLater && failures_ >= kRefusalsMax &&
        env_.has_other_managers())
      move_on(retried);
  } else {
    failures_ = 0;
  }
  return Status();
}

void Session::operation_answered(OpSeq seq, const OperationResult& result) {
  const Status& status = result.status;
  if (operations_.find(seq) == nullptr) return;  // already answered
  const PendingOperation operation = operations_.take_answered(seq);
  ++env_.metrics.operations_answered;
  if (operation.kind == OperationKind::kOutput) logs_.answered(operation.token, status);
  if (operation.ends_claim()) {
    if (status.code() == ErrorCode::kClaimSuperseded)
      events_.on_lost(operation.token, leases_.lost_cause(operation.token));
    const bool has_run = operation.kind != OperationKind::kRelease || operation.started;
    const bool refused = status.code() == ErrorCode::kDenied;
    if (LeaseTable::Lease* lease = leases_.find(operation.token);
        lease != nullptr && has_run && refused) {
      lease->lost = lease->refused = true;
    } else {
      leases_.erase(operation.token);
    }
    credit_.answered(operation.anticipated && status.ok());
    if (refused) events_.on_refused(status);
    events_.on_answered(operation.token);
  } else if (status.ok()) {
    operations_.supersede_saves(operation);
    if (operation.kind == OperationKind::kExtend)
      leases_.extended(operation.token, operation.lease, operation.sent_at);
  } else if (status.code() == ErrorCode::kClaimSuperseded) {
    lose(operation.token);
  }
  // Without its oversized checkpoint a save may be empty, which gets invalid_argument.
  const bool told_instead =
      !operation.instead.ok() && (status.ok() || status.code() == ErrorCode::kInvalidArgument);
  if (stopped_ || !operation.done) return;
  if (told_instead) return operation.done({operation.instead, result.finished_unknown});
  operation.done(result);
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

Status Session::on_heartbeat_done(const Frame& frame) {
  if (!heartbeats_.awaits(frame.request_id)) return Status();
  v1::HeartbeatDone done;
  BATON_RETURN_IF_ERROR(parse_metadata(frame.metadata, done));
  const Status status = status_from_wire(done);
  if (!status.ok()) {
    heartbeat_failed(status);
    return Status();
  }
  ++env_.metrics.heartbeats_answered;
  // Not lose(): the ledger may still have a claim that it refuses to renew.
  for (const std::uint64_t token : done.lost()) {
    if (leases_.lose(Token(token), {})) events_.on_lost(Token(token), {});
  }
  heartbeats_.succeeded();
  if (demand_heartbeat_sent_) demand_ticket_.reset();
  if (options_.agent) {
    events_.on_orders(from_wire<AgentOrders>(done.orders()));
    arm(heartbeats_.send_due());
  }
  return Status();
}

void Session::heartbeat_failed(const Status& status) {
  demand_ticket_.reset();
  arm(heartbeats_.failed(env_.loop.now()));
  // Attach again: another manager may still reach the center, or the ledger forgot the session.
  if (env_.has_other_managers() || !may_repeat(status.code())) move_on(status);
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
  BATON_RETURN_IF_ERROR(parse_metadata(frame.metadata, answer));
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

// The manager pushes lost claims, so that the handler can stop before the next heartbeat.
Status Session::on_claims_lost(const Frame& frame) {
  v1::ClaimsLost lost;
  BATON_RETURN_IF_ERROR(parse_metadata(frame.metadata, lost));
  for (const v1::LostClaim& claim : lost.claim()) {
    lose(Token(claim.token()), cause_from(claim.cause()));
    if (stopped_) return Status();
  }
  return Status();
}

void Session::lose(Token token, std::optional<LostCause> cause) {
  if (const auto* lease = leases_.find(token); lease != nullptr && lease->refused)
    return leases_.erase(token);
  if (!leases_.lose(token, cause)) return;
  events_.on_lost(token, cause);
}

// The ledger runs but turns the agent away, usually because another has taken its name. It will not
// say that the leases are over, so the tasks would run on beside their next attempts.
void Session::lose_uncertain() {
  for (const Token token : leases_.held()) {
    const auto* lease = leases_.find(token);
    if (lease != nullptr && lease->uncertain && !lease->ending) lose(token);
  }
}

}  // namespace baton::client
