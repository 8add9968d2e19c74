#include "client/bearer/bearer_operations.h"

#include "client/consumer/operations.h"
#include "client/consumer/session_wire.h"
#include "common/base/limits.h"

namespace baton::client {
namespace {

constexpr Duration kOperationPatience = std::chrono::seconds(10);
// The ledger forgets an idle session whose manager is cut off, and then refuses its operations.
// Drop the link long before that, so that the next operation attaches again.
constexpr Duration kOperationsIdleMax = kSessionIdleMax / 10;
constexpr std::size_t kOpenOperationsMax = 16'384;
constexpr std::size_t kOpenOperationBytesMax = std::size_t{128} << 20;

}  // namespace

BearerOperations::BearerOperations(BearerEnvironment& environment, Answered answered)
    : env_(environment),
      answered_(std::move(answered)),
      session_(env_.random.uuid()),
      sender_(queue_, kOperationPatience),
      turns_(env_.loop, [this] { turn(); }) {}

void BearerOperations::submit(PendingOperation operation) {
  Status status = check_operation(operation);
  const bool full = deadlines_.size() >= kOpenOperationsMax ||
                    bytes_ + operation.bytes.size() > kOpenOperationBytesMax;
  if (status.ok() && full)
    status = Status(ErrorCode::kRetryLater, "too many operations have no answer yet");
  if (!status.ok()) return answered_(std::move(operation.done), {std::move(status)});
  bytes_ += operation.bytes.size();
  deadlines_.emplace_back(env_.loop.now() + kOperationPatience,
                          queue_.add(std::move(operation)).seq);
  turns_.soon();
}

void BearerOperations::give_back(const Delivery& delivery) {
  queue_.add({{.kind = OperationKind::kRelease, .task = delivery.task, .token = delivery.token}});
  turns_.soon();
}

void BearerOperations::connect() {
  BearerLink::Events events;
  events.on_attached = [this] {
    heard_at_ = env_.loop.now();
    sender_.connection_lost();
    queue_.send_all_again();
    turns_.soon();
  };
  events.on_frame = [this](const Frame& frame) { return on_frame(frame); };
  events.on_refused = [this](const Status& status) {
    for (const auto& [deadline, seq] : std::exchange(deadlines_, {})) finish(seq, {status});
  };
  heard_at_ = env_.loop.now();
  link_.emplace(env_, session_, "", std::move(events));
}

Status BearerOperations::on_frame(const Frame& frame) {
  if (!sender_.awaits(frame.request_id)) return {};
  if (frame.type != v1::OPERATIONS_DONE) return read_error(frame.metadata);
  const auto on_outcome = [this](OpSeq seq, OperationResult result) {
    // Only success proves that the ledger answered. An error may come from the manager.
    if (result.status.ok()) heard_at_ = env_.loop.now();
    finish(seq, std::move(result));
  };
  BATON_RETURN_IF_ERROR(sender_.on_done(frame, on_outcome));
  turns_.soon();
  return {};
}

void BearerOperations::finish(OpSeq seq, OperationResult result) {
  if (queue_.find(seq) == nullptr) return;
  PendingOperation operation = queue_.take_answered(seq);
  bytes_ -= operation.bytes.size();
  answered_(std::move(operation.done), std::move(result));
}

void BearerOperations::turn() {
  const MonoTime now = env_.loop.now();
  expire(now);
  // Closing the connection makes the manager drop the operations it holds for an absent center.
  if (now >= sender_.answer_due() || now >= heard_at_ + kOperationsIdleMax) {
    link_.reset();
    sender_.connection_lost();
  }
  if (!link_ && queue_.empty()) return;
  if (!link_) connect();
  send(now);
  if (!deadlines_.empty()) turns_.by(deadlines_.front().first);
  turns_.by(sender_.answer_due());
  turns_.by(heard_at_ + kOperationsIdleMax);
}

void BearerOperations::expire(MonoTime now) {
  for (; !deadlines_.empty(); deadlines_.pop_front()) {
    const auto [deadline, seq] = deadlines_.front();
    if (queue_.find(seq) == nullptr) continue;
    if (deadline > now) return;
    finish(seq, {Status(ErrorCode::kUnavailable,
                        "the center did not answer in time: it may or may not have happened")});
  }
}

void BearerOperations::send(MonoTime now) {
  if (!link_ || !link_->attached()) return;
  // Every manager's frames have room for the largest result.
  sender_.flush(kResultBytesMax, link_->features(), now,
                [this](const v1::Operations& message, auto payload) {
                  return link_->send(v1::OPERATIONS, message, payload);
                });
  link_->set_outstanding(sender_.in_flight());
}

}  // namespace baton::client
