#include "programs/baton/outbox/delivery.h"

namespace baton::outbox {
namespace {

// While so many rows are being confirmed, PostgreSQL can delete the rest of a full batch.
constexpr std::size_t kLastRows = 768;

// Rows wait if the error concerns their whole queue, such as a missing right or the limit of queues.
// A row that is refused alone cannot wait, because later rows have overtaken it. Two codes are used
// for both cases, so the cause decides.
bool is_fault_of_row(const Status& error) {
  const ErrorCode code = error.code();
  if (code == ErrorCode::kTooLarge) return error.cause() != ErrorCause::kTooManyQueues;
  if (code == ErrorCode::kDenied) return error.cause() == ErrorCause::kDependencyDenied;
  return code == ErrorCode::kInvalidArgument || code == ErrorCode::kConflict ||
         code == ErrorCode::kNotFound || code == ErrorCode::kUnsupportedVersion;
}

}  // namespace

Delivery::Delivery(Loop& loop, std::unique_ptr<client::Producer> producer, const std::string& queue,
                   std::vector<Row> rows, Closure on_most_done,
                   std::function<void(const Status&)> on_end)
    : loop_(loop),
      on_most_done_(std::move(on_most_done)),
      on_end_(std::move(on_end)),
      open_(rows.size()),
      producer_(std::move(producer)) {
  end_after(kTimeLimit, {ErrorCode::kDeadlineExceeded,
                         "the queue is full, or the cluster does not confirm its tasks"});
  for (Row& row : rows) {
    if (row.has_task) {
      outcomes_.confirmed.push_back(row.id);
      count_outcome();
      continue;
    }
    if (!row.options.ok()) {
      outcomes_.refused.emplace_back(row.id, row.options.status().message());
      count_outcome();
      continue;
    }
    producer_->produce(
        queue, std::move(row.payload), std::move(row.options).value(),
        [this, id = row.id](const client::ProduceOutcome& outcome) { on_outcome(id, outcome); });
  }
}

void Delivery::on_outcome(const RowId& id, const client::ProduceOutcome& outcome) {
  if (outcome.confirmed()) {
    outcomes_.confirmed.push_back(id);
  } else if (outcome.state == client::ProduceState::kFailed && is_fault_of_row(outcome.status)) {
    outcomes_.refused.emplace_back(id, outcome.status.message());
  } else {
    return end_after(Duration(0), outcome.status);
  }
  count_outcome();
}

void Delivery::count_outcome() {
  outcomes_.complete = --open_ == 0;
  if (open_ == kLastRows && outcomes_.confirmed.size() >= kLastRows) on_most_done_();
  if (outcomes_.complete) end_after(Duration(0), Status());
}

void Delivery::end_after(Duration delay, Status status) {
  loop_.cancel(timer_);
  timer_ = loop_.call_after(delay, [this, status = std::move(status)] {
    if (!status.ok()) producer_.reset();
    std::exchange(on_end_, nullptr)(status);
  });
}

}  // namespace baton::outbox
