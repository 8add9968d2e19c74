#include "client/consumer/operation_sender.h"

#include <algorithm>
#include <set>
#include <string>
#include <utility>

#include "client/consumer/session_wire.h"
#include "client/environment.h"
#include "common/base/limits.h"
#include "common/base/wire/wire_ledger.h"

namespace baton::client {
namespace {

// Removes a payload that does not fit into a frame. Sending it would break every connection.
void drop_oversized_payload(PendingOperation& operation, std::size_t bytes_max) {
  const bool saves = operation.kind == OperationKind::kSave;
  operation.instead =
      Status(ErrorCode::kTooLarge, (saves ? "checkpoint of " : "result of ") +
                                       std::to_string(operation.bytes.size()) +
                                       " bytes, this manager takes " + std::to_string(bytes_max));
  operation.bytes = saves ? "" : operation.instead.message();
  operation.checkpoint = false;
  if (saves) return;
  operation.kind = OperationKind::kNack;
  operation.content_type.clear();
}

// These use the room that every frame has for a checkpoint.
bool must_stay_whole(const Operation& operation) {
  return operation.kind == OperationKind::kOutput || operation.kind == OperationKind::kSuspend ||
         operation.step || operation.saves_piece();
}

// An older manager would take a step for an ordinary save. It gets an empty one, which all refuse.
void drop_if_unsupported(PendingOperation& save, const PeerFeatures& features) {
  const Need& need = save.step || save.save_number != 0 ? needs::kSteps : need_of(save.kind);
  if (features.meet(need)) return;
  save.instead = manager_too_old(need);
  save.bytes.clear();
  static_cast<Operation&>(save) = {
      .seq = save.seq, .kind = save.kind, .task = save.task, .token = save.token};
}

bool stores_record(const PendingOperation* operation) {
  return !operation->bytes.empty() && operation->kind != OperationKind::kNack;
}

// A request is answered as a whole, so what need not wait for the manager's shard travels apart.
// Moves that to the front, and returns how much it is. The operations of a claim keep their order.
std::size_t put_plain_first(std::vector<PendingOperation*>& batch) {
  if (std::ranges::none_of(batch, stores_record)) return batch.size();
  if (std::ranges::all_of(batch, stores_record)) return 0;
  std::set<Token> waiting_claims;
  std::vector<PendingOperation*> waiting;
  std::size_t plain = 0;
  for (PendingOperation* operation : batch) {
    if (stores_record(operation)) waiting_claims.insert(operation->token);
    (waiting_claims.contains(operation->token) ? waiting.emplace_back() : batch[plain++]) =
        operation;
  }
  std::ranges::copy(waiting, batch.begin() + static_cast<std::ptrdiff_t>(plain));
  return plain;
}

}  // namespace

void OperationSender::flush(std::size_t bytes_max, const PeerFeatures& features, MonoTime now,
                            const Send& send) {
  while (queue_.has_to_send()) {
    auto batch = queue_.take_to_send(kBatchItemsMax, bytes_max, now);
    if (batch.empty()) return;
    for (PendingOperation* operation : batch) {
      if (operation->saves()) drop_if_unsupported(*operation, features);
      if (operation->bytes.size() > bytes_max && !must_stay_whole(*operation))
        drop_oversized_payload(*operation, bytes_max);
    }
    // Older managers miscount the credit of operations that were overtaken.
    const std::size_t plain = features.has(kCopies) ? put_plain_first(batch) : 0;
    for (const auto part : {std::span(batch).first(plain), std::span(batch).subspan(plain)}) {
      if (!part.empty()) send_request(part, features.has(kRuns), now, send);
    }
  }
}

void OperationSender::send_request(std::span<PendingOperation* const> operations, bool runs,
                                   MonoTime now, const Send& send) {
  v1::Operations message;
  message.set_answered_through(queue_.answered_through().value());
  std::vector<std::string_view> payload;
  Request request{{}, now};
  request.seqs.reserve(operations.size());
  const Operation* previous = nullptr;  // set if the next operation may join it in a run
  for (const PendingOperation* operation : operations) {
    if (operation->bytes.empty() && operation->content_type.empty()) {
      add_item<Operation>(previous, *operation, message.mutable_operation());
      if (runs) previous = operation;
    } else {
      write_operation(*operation, message.add_operation());
      payload.push_back(operation->bytes);
      previous = nullptr;
    }
    request.seqs.push_back(operation->seq);
  }
  requests_.emplace(send(message, payload), std::move(request));
}

Status OperationSender::on_done(const Frame& frame, const OnOutcome& on_outcome) {
  v1::OperationsDone done;
  BATON_RETURN_IF_ERROR(parse_metadata(frame.metadata, done));
  BATON_RETURN_IF_ERROR(count_outcomes(done.outcome()).status());
  const std::vector<OpSeq> seqs = take(frame.request_id);
  std::vector<bool> answered(seqs.size());
  for (const v1::OperationOutcome& outcome : done.outcome()) {
    const OperationResult result{status_from_wire(outcome), outcome.finished_unknown(),
                                 outcome.news()};
    // Ignore outcomes for other operations, which may not even have been sent.
    auto at = static_cast<std::size_t>(std::ranges::lower_bound(seqs, OpSeq(outcome.seq())) -
                                       seqs.begin());
    for (; at < seqs.size() && seqs[at].value() - outcome.seq() < run_size(outcome); ++at) {
      if (answered[at]) continue;
      answered[at] = true;
      on_outcome(seqs[at], result);
    }
  }
  for (std::size_t at = 0; at < seqs.size(); ++at) {
    if (!answered[at]) queue_.send_again(seqs[at]);
  }
  return Status();
}

std::vector<OpSeq> OperationSender::take(std::uint64_t request) {
  return std::move(requests_.extract(request).mapped().seqs);
}

MonoTime OperationSender::answer_due() const {
  return in_flight() ? requests_.begin()->second.sent_at + timeout_ : MonoTime::max();
}

}  // namespace baton::client
