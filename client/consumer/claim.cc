#include <utility>

#include "client/consumer/claim_state.h"
#include "client/consumer/operations.h"

namespace baton::client {

Claim::State::~State() {
  if (ended_.is_set()) return;
  consumer_->push(PendingOperation{{.kind = OperationKind::kRelease,
                                    .task = delivery_.task,
                                    .token = delivery_.token,
                                    .started = true}});
}

void Claim::State::operate(PendingOperation&& operation) {
  Status refused = check_operation(operation);
  if (refused.ok()) {
    const bool free = operation.ends_claim() ? ended_.set() : !ended_.is_set();
    if (!free) refused = Status(ErrorCode::kConflict, "the claim has already ended");
  }
  if (!refused.ok()) {
    if (!operation.done) return;
    consumer_->home().post(
        [done = std::move(operation.done), refused] { done(OperationResult{refused, false}); });
    return;
  }
  operation.task = delivery_.task;
  operation.token = delivery_.token;
  consumer_->push(std::move(operation));
}

const Delivery& Claim::delivery() const { return state_->delivery(); }

void Claim::ack(std::string result, OperationCallback done) const {
  state_->operate(ack_operation(std::move(result), {}, std::move(done)));
}

void Claim::ack(std::string result, AckOptions options, OperationCallback done) const {
  state_->operate(ack_operation(std::move(result), std::move(options), std::move(done)));
}

void Claim::nack(std::string reason, OperationCallback done) const {
  nack(std::move(reason), NackOptions(), std::move(done));
}

void Claim::nack(std::string reason, NackOptions options, OperationCallback done) const {
  state_->operate(nack_operation(std::move(reason), options, std::move(done)));
}

void Claim::abandon(OperationCallback done) const {
  state_->operate(PendingOperation{
      {.kind = OperationKind::kRelease, .started = true, .cut_off = true}, std::move(done)});
}

void Claim::release(bool started, OperationCallback done) const {
  state_->operate(
      PendingOperation{{.kind = OperationKind::kRelease, .started = started}, std::move(done)});
}

void Claim::extend(Millis lease, OperationCallback done) const {
  state_->operate(
      PendingOperation{{.kind = OperationKind::kExtend, .lease = lease}, std::move(done)});
}

void Claim::save(Progress progress, OperationCallback done) const {
  state_->operate(save_operation(std::move(progress), std::move(done)));
}

void Claim::report_start(OperationCallback done) const {
  state_->operate(PendingOperation{{.kind = OperationKind::kRenew}, std::move(done)});
}

void Claim::hand_over(OperationCallback done) const {
  state_->operate(PendingOperation{{.kind = OperationKind::kHandOver}, std::move(done)});
}

void Claim::postpone(Millis delay, OperationCallback done) const {
  state_->operate(
      PendingOperation{{.kind = OperationKind::kPostpone, .delay = delay}, std::move(done)});
}

void Claim::suspend(SuspendOptions options, OperationCallback done) const {
  state_->operate(suspend_operation(std::move(options), std::move(done)));
}

void Claim::time_out(Millis limit, OperationCallback done) const {
  state_->operate(
      PendingOperation{{.kind = OperationKind::kTimeOut, .time_limit = limit}, std::move(done)});
}

void Claim::write_log(LogStream stream, std::string bytes, std::function<void()> ready) const {
  PendingOperation text{{.kind = OperationKind::kOutput}, {}, std::move(bytes)};
  text.stream = stream;
  if (ready) text.done = [ready = std::move(ready)](const OperationResult&) { ready(); };
  state_->operate(std::move(text));
}

bool Claim::superseded() const { return state_->superseded(); }

std::optional<LostCause> Claim::lost_cause() const { return state_->lost_cause(); }

}  // namespace baton::client
