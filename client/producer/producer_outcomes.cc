// The part of ProducerEngine that turns answers into outcomes and retries.
#include <algorithm>

#include "client/producer/produced_answer.h"
#include "client/producer/producer_engine.h"
#include "common/base/limits.h"
#include "common/base/wire/wire_status.h"

namespace baton::client {
namespace {

constexpr Duration kResendFirst = std::chrono::milliseconds(50);
constexpr Duration kResendLast = std::chrono::seconds(10);
// Move to another manager after this many consecutive retry_later answers.
constexpr int kRefusalsBeforeMove = 3;

// Returns true for permanent errors. This try stored nothing, though an earlier one may have.
bool is_refusal(ErrorCode code) {
  switch (code) {
    case ErrorCode::kInvalidArgument:
    case ErrorCode::kNotFound:
    case ErrorCode::kConflict:
    case ErrorCode::kClaimSuperseded:
    case ErrorCode::kDenied:
    case ErrorCode::kUnauthenticated:
    case ErrorCode::kTooLarge:
    case ErrorCode::kUnsupportedVersion:
      return true;
    default:
      return false;
  }
}

}  // namespace

void ProducerEngine::on_produced(const Frame& frame) {
  const auto found = in_flight_.find(frame.request_id);
  if (found == in_flight_.end()) return;
  v1::Produced produced;
  const Status parsed = read_produced(frame, found->second.count, produced);
  if (!parsed.ok()) {  // the request stays in flight, so on_closed() resends it
    channel_->reconnect(parsed);
    return;
  }
  const Request request = found->second;
  in_flight_.erase(found);
  in_flight_bytes_ -= request.bytes;
  if (produced.shard() != 0) shard_ = ShardId(produced.shard());
  const bool stored =
      std::ranges::all_of(produced.run(), [](const auto& run) { return run.code() == v1::OK; });
  if (stored && !request.waits) limit_.confirmed(request.count, request.sent_at, env_.loop.now());
  std::uint64_t seq = request.seq;
  for (const v1::ProducedRun& run : produced.run()) {
    for (std::uint32_t i = 0; i < run.count(); ++i, ++seq) {
      if (Item* item = window_.find(seq)) answered(*item, run, i, true);
    }
    const ErrorCode code = error_code_from_wire(run.code());
    if (code == ErrorCode::kOk) refusals_ = 0;
    if (code != ErrorCode::kOk && !is_refusal(code)) {
      refused(request, status_from_wire(run), run.retry_after_ms());
    }
  }
}

void ProducerEngine::on_error(const Frame& frame) {
  const auto found = in_flight_.find(frame.request_id);
  if (found == in_flight_.end()) return;
  v1::Error error;
  v1::ProducedRun run;
  run.set_code(v1::INTERNAL);
  if (parse_metadata(frame.metadata, error).ok() && error.code() != v1::OK) {
    set_status(from_error(error), &run);
    run.set_retry_after_ms(error.retry_after_ms());
  }
  const Request request = found->second;
  in_flight_.erase(found);
  in_flight_bytes_ -= request.bytes;
  for (std::uint64_t seq = request.seq; seq < request.seq + request.count; ++seq) {
    if (Item* item = window_.find(seq)) answered(*item, run, 0, false);
  }
  const ErrorCode code = error_code_from_wire(run.code());
  if (!is_refusal(code)) refused(request, status_from_wire(run), run.retry_after_ms());
}

// For a task that waits for the ledger, these errors prove that no try created it: its key belongs
// to another task, or its parent's claim has ended.
bool ProducerEngine::decided_by_ledger(const Item& item, ErrorCode code) {
  return item.waits && (code == ErrorCode::kConflict || code == ErrorCode::kClaimSuperseded);
}

void ProducerEngine::answered(Item& item, const v1::ProducedRun& run, std::uint32_t index,
                              bool per_item) {
  const ErrorCode code = error_code_from_wire(run.code());
  if (code == ErrorCode::kOk) {
    const TaskState state = run.duplicate() ? task_state_from_wire(run.state()) : TaskState::kNone;
    settle(item, {ProduceState::kConfirmed, TaskId(run.first_task() + index), Status(),
                  run.duplicate(), state});
    return;
  }
  if (per_item && decided_by_ledger(item, code)) {
    settle(item, {ProduceState::kFailed, TaskId(), status_from_wire(run)});
    return;
  }
  if (is_refusal(code)) {
    give_up(item, status_from_wire(run));
    return;
  }
  // Only retry_later guarantees that nothing was stored. Even unavailable does not: in an ordered
  // queue every task is stored first and then waits for the ledger.
  if (code != ErrorCode::kRetryLater &&
      std::ranges::find(item.maybe_at, shard_) == item.maybe_at.end()) {
    item.maybe_at.push_back(shard_);
  }
  item.last_error = status_from_wire(run);
  window_.mark_for_resend(item.seq);
}

void ProducerEngine::refused(const Request& request, const Status& status,
                             std::uint32_t retry_after_ms) {
  // Requests that were in flight together are one try. Counting each would turn one moment of
  // overload into seconds of pause.
  if (refusals_ == 0 || request.sent_at > refused_at_) {
    ++refusals_;
    refused_at_ = env_.loop.now();
  }
  const bool elsewhere =
      env_.has_other_managers() && channel_->is_open() &&
      (status.code() != ErrorCode::kRetryLater || refusals_ >= kRefusalsBeforeMove);
  Duration backoff = kResendFirst * (1 << std::min(refusals_ - 1, 8));
  // Keep the pause below the timeout, so that a task added during the pause is still tried.
  backoff = std::min({backoff, kResendLast, std::max(options_.timeout / 4, kResendFirst)});
  backoff = backoff / 2 + Duration(static_cast<std::int64_t>(
                              random_.below(static_cast<std::uint64_t>(backoff.count() / 2) + 1)));
  backoff = std::max<Duration>(backoff, Millis(retry_after_ms));
  pause_until_ = std::max(pause_until_, env_.loop.now() + backoff);
  pause_reason_ = status;
  if (elsewhere) channel_->reconnect(status);
}

void ProducerEngine::settle(Item& item, ProduceOutcome&& outcome) {
  switch (outcome.state) {
    case ProduceState::kConfirmed:
      ++env_.metrics.produced_confirmed;
      break;
    case ProduceState::kFailed:
      ++env_.metrics.produced_failed;
      break;
    case ProduceState::kUnknown:
      ++env_.metrics.produced_unknown;
      break;
  }
  settled_now_.emplace_back(std::move(item.done), std::move(outcome));
  settled_bytes_ += item.payload.size();
  if (item.seq != 0) window_.resolve(item.seq);
  if (item.seq != 0 && !item.waits) --limited_;
  if (--item.queue->unsettled == 0) {
    const std::string name = item.queue->name;
    queues_.erase(name);
  }
  spare_.splice(spare_.begin(), items_, item.self);
  spare_.front().reset();
  if (spare_.size() > kProducerWindow) spare_.pop_back();
}

void ProducerEngine::give_up(Item& item, Status status, bool in_flight) {
  const bool maybe_stored = in_flight || !item.maybe_at.empty();
  settle(item, {maybe_stored ? ProduceState::kUnknown : ProduceState::kFailed, TaskId(),
                std::move(status)});
}

void ProducerEngine::deliver() {
  while (!stopped_ && !settled_now_.empty()) {
    delivering_.swap(settled_now_);
    settled_(delivering_.size(), std::exchange(settled_bytes_, 0));
    for (const auto& [done, outcome] : delivering_) {
      if (done && !stopped_) done(outcome);
    }
    delivering_.clear();
  }
  if (stopped_ || !closing_ || !items_.empty() || on_closed_.empty()) return;
  if (!finished_) {
    finished_ = true;
    send_resolved();
    channel_->stop(Status(ErrorCode::kUnavailable, "the producer is closed"));
  }
  for (const auto& done : std::exchange(on_closed_, {})) done();
}

}  // namespace baton::client
