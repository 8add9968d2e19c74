#include "client/bearer_operations.h"

#include <algorithm>

#include "client/operations.h"
#include "client/session_wire.h"
#include "common/base/limits.h"

namespace baton::client {
namespace {

constexpr Duration kOperationPatience = std::chrono::seconds(10);
// The ledger forgets a silent session whose manager is cut off, and would then refuse its operations.
// Long before that the link is dropped, and the next operation attaches again.
constexpr Duration kOperationsIdleMax = kSessionIdleMax / 10;
constexpr std::size_t kOpenOperationsMax = 16'384;
constexpr std::size_t kOpenOperationBytesMax = std::size_t{128} << 20;

}  // namespace

BearerOperations::BearerOperations(BearerEnvironment& environment, Answered answered)
    : env_(environment),
      answered_(std::move(answered)),
      session_(env_.random.uuid()),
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
    in_flight_.clear();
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
  const auto request = in_flight_.find(frame.request_id);
  if (request == in_flight_.end()) return {};
  if (frame.type != v1::OPERATIONS_DONE) return read_error(frame.metadata);
  v1::OperationsDone done;
  BATON_RETURN_IF_ERROR(parse_metadata(frame.metadata, done));
  const std::vector<OpSeq>& asked = request->second.seqs;
  for (const v1::OperationOutcome& outcome : done.outcome()) {
    const OpSeq seq(outcome.seq());
    if (!std::ranges::binary_search(asked, seq)) continue;
    const ErrorCode code = error_code_from_wire(outcome.code());
    const bool ok = code == ErrorCode::kOk;
    if (ok) heard_at_ = env_.loop.now();  // a refusal may be the manager's own
    finish(seq, {ok ? Status() : Status(code, outcome.message()), outcome.finished_unknown()});
  }
  for (const OpSeq seq : asked) queue_.send_again(seq);  // those that it has not named
  in_flight_.erase(request);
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
  // With its connection the manager forgets what it keeps for an absent center.
  const bool silent =
      !in_flight_.empty() && now >= in_flight_.begin()->second.sent_at + kOperationPatience;
  if (silent || now >= heard_at_ + kOperationsIdleMax) {
    link_.reset();
    in_flight_.clear();
  }
  if (!link_ && queue_.empty()) return;
  if (!link_) connect();
  if (link_->attached()) send(now);
  if (!deadlines_.empty()) turns_.by(deadlines_.front().first);
  if (!in_flight_.empty()) turns_.by(in_flight_.begin()->second.sent_at + kOperationPatience);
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
  while (true) {
    // Every manager's frames have room for the largest result.
    const auto batch = queue_.take_to_send(kBatchItemsMax, kResultBytesMax, now);
    if (batch.empty()) break;
    v1::Operations message;
    message.set_answered_through(queue_.answered_through().value());
    std::vector<std::string_view> payload;
    Request request{{}, now};
    for (const PendingOperation* operation : batch) {
      write_operation(*operation, message.add_operation());
      payload.push_back(operation->bytes);
      request.seqs.push_back(operation->seq);
    }
    in_flight_.emplace(link_->send(v1::OPERATIONS, message, payload), std::move(request));
  }
  link_->set_outstanding(!in_flight_.empty());
}

}  // namespace baton::client
