#include "client/operation_queue.h"

#include <utility>

#include "common/base/check.h"
#include "common/base/limits.h"

namespace baton::client {
namespace {

// Upper bounds for the encoded size of one operation without its strings, and for the rest of the
// message.
constexpr std::size_t kOperationBytes = 56;
constexpr std::size_t kMetadataSpare = 1024;

}  // namespace

PendingOperation& OperationQueue::add(PendingOperation operation) {
  operation.seq = OpSeq(first_.value() + operations_.size());
  to_send_.insert(operation.seq);
  return operations_.emplace_back(std::move(operation));
}

PendingOperation* OperationQueue::find(OpSeq seq) {
  if (seq < first_ || seq.value() - first_.value() >= operations_.size()) return nullptr;
  PendingOperation& found = operations_[seq.value() - first_.value()];
  return found.answered ? nullptr : &found;
}

PendingOperation OperationQueue::take_answered(OpSeq seq) {
  PendingOperation* operation = find(seq);
  BATON_CHECK(operation != nullptr);
  to_send_.erase(seq);
  PendingOperation taken = std::move(*operation);
  operation->answered = true;
  while (!operations_.empty() && operations_.front().answered) {
    operations_.pop_front();
    first_ = first_.next();
  }
  return taken;
}

std::size_t OperationQueue::send_all_again() {
  std::size_t sent_before = 0;
  for (PendingOperation& operation : operations_) {
    if (operation.answered) continue;
    sent_before += operation.sent ? 1 : 0;
    send_again(operation.seq);
  }
  return sent_before;
}

void OperationQueue::send_again(OpSeq seq) {
  PendingOperation* operation = find(seq);
  if (operation == nullptr) return;
  // The first copy may already have raised the credit, and a repetition does not raise it again.
  operation->anticipated = operation->anticipated && !operation->sent;
  to_send_.insert(seq);
}

bool OperationQueue::may_send(OpSeq seq) const {
  return seq.value() - answered_through().value() <= kSessionOutcomesMax;
}

std::vector<PendingOperation*> OperationQueue::take_to_send(std::size_t items_max,
                                                            std::size_t bytes_max, MonoTime now) {
  std::vector<PendingOperation*> batch;
  std::size_t bytes = 0;
  std::size_t metadata = 0;
  while (!to_send_.empty() && batch.size() < items_max) {
    PendingOperation* operation = find(*to_send_.begin());
    BATON_CHECK(operation != nullptr);
    if (!may_send(operation->seq)) break;
    if (!batch.empty() && bytes + operation->bytes.size() > bytes_max) break;
    metadata += kOperationBytes + operation->content_type.size() + operation->progress.size();
    if (!batch.empty() && metadata > kFrameMetadataBytesMax - kMetadataSpare) break;
    bytes += operation->bytes.size();
    operation->sent = true;
    operation->sent_at = now;
    batch.push_back(operation);
    to_send_.erase(to_send_.begin());
  }
  return batch;
}

void OperationQueue::forget_anticipation() {
  for (PendingOperation& operation : operations_) {
    if (operation.sent) operation.anticipated = false;
  }
}

std::vector<Token> OperationQueue::unstarted() const {
  std::vector<Token> tokens;
  for (const PendingOperation& operation : operations_) {
    const bool unstarted = operation.kind == OperationKind::kRelease && !operation.started;
    if (unstarted && !operation.answered) tokens.push_back(operation.token);
  }
  return tokens;
}

std::vector<OperationCallback> OperationQueue::abandon() {
  std::vector<OperationCallback> callbacks;
  for (PendingOperation& operation : operations_) {
    if (!operation.answered && operation.done) callbacks.push_back(std::move(operation.done));
  }
  first_ = OpSeq(first_.value() + operations_.size());
  operations_.clear();
  to_send_.clear();
  return callbacks;
}

}  // namespace baton::client
