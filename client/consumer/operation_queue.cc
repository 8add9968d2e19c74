#include "client/consumer/operation_queue.h"

#include <algorithm>
#include <utility>

#include "common/base/check.h"
#include "common/base/limits.h"

namespace baton::client {
namespace {

// Upper bounds for the encoded size of one operation without its strings, and for the rest of the
// message.
constexpr std::size_t kOperationBytes = 56;
constexpr std::size_t kSaveBytes = 24;  // more for a save or a suspend
constexpr std::size_t kTextBytes = 4;   // the tag and the length of a string
constexpr std::size_t kMetadataSpare = 1024;

std::size_t bytes_in_frame(const WorkflowOptions& options) {
  constexpr std::size_t kFieldBytesMax = 11;
  std::size_t bytes = kFieldBytesMax * (5 + options.received.size()) + options.step_failure.size();
  for (const std::string& name : options.forget_signals) bytes += kFieldBytesMax + name.size();
  return bytes;
}

// The ledger itself keeps numbered saves in order.
bool is_unnumbered_checkpoint(const PendingOperation* operation, Token token) {
  return operation != nullptr && operation->kind == OperationKind::kSave && operation->checkpoint &&
         operation->save_number == 0 && operation->token == token;
}

}  // namespace

PendingOperation& OperationQueue::add(PendingOperation&& operation) {
  operation.seq = end();
  return **operations_.emplace_back(slots_.add(std::move(operation)));
}

PendingOperation* OperationQueue::find(OpSeq seq) {
  if (seq < first_ || seq >= end()) return nullptr;
  Slot* slot = operations_[seq.value() - first_.value()];
  return slot == nullptr ? nullptr : &**slot;
}

PendingOperation OperationQueue::take_answered(OpSeq seq) {
  PendingOperation* operation = find(seq);
  BATON_CHECK(operation != nullptr);
  if (!again_.empty()) again_.erase(seq);
  if (seq == unsent_) advance_unsent();
  PendingOperation taken = std::move(*operation);
  slots_.remove(std::exchange(operations_[seq.value() - first_.value()], nullptr));
  while (!operations_.empty() && operations_.front() == nullptr) {
    operations_.pop_front();
    first_ = first_.next();
  }
  return taken;
}

void OperationQueue::supersede_saves(const PendingOperation& accepted) {
  if (!is_unnumbered_checkpoint(&accepted, accepted.token)) return;
  for (OpSeq seq = first_; seq < accepted.seq; seq = seq.next()) {
    PendingOperation* earlier = find(seq);
    if (!is_unnumbered_checkpoint(earlier, accepted.token)) continue;
    earlier->bytes = accepted.bytes;
    if (accepted.bytes.empty()) earlier->step = false;  // A step needs a checkpoint.
  }
}

bool OperationQueue::awaits_later_save(const PendingOperation& operation) {
  if (!is_unnumbered_checkpoint(&operation, operation.token)) return false;
  for (OpSeq seq = operation.seq.next(); seq < unsent_; seq = seq.next()) {
    if (is_unnumbered_checkpoint(find(seq), operation.token) && !again_.contains(seq)) return true;
  }
  return false;
}

// Skips operations that were given up before they were sent.
void OperationQueue::advance_unsent() {
  unsent_ = unsent_.next();
  while (unsent_ < end() && find(unsent_) == nullptr) unsent_ = unsent_.next();
}

std::size_t OperationQueue::send_all_again() {
  for (OpSeq seq = first_; seq < unsent_; seq = seq.next()) send_again(seq);
  return again_.size();
}

void OperationQueue::send_again(OpSeq seq) {
  PendingOperation* operation = find(seq);
  if (operation == nullptr || seq >= unsent_) return;
  // The first copy may already have raised the credit, and a repetition does not raise it again.
  operation->anticipated = false;
  again_.insert(seq);
}

bool OperationQueue::may_send(OpSeq seq) const {
  return seq.value() - answered_through().value() <= kSessionOutcomesMax;
}

std::vector<PendingOperation*> OperationQueue::take_to_send(std::size_t items_max,
                                                            std::size_t bytes_max, MonoTime now) {
  std::vector<PendingOperation*> batch;
  batch.reserve(std::min(items_max, operations_.size()));
  std::size_t bytes = 0;
  std::size_t metadata = 0;
  while (has_to_send() && batch.size() < items_max) {
    PendingOperation* operation = find(again_.empty() ? unsent_ : *again_.begin());
    BATON_CHECK(operation != nullptr);
    if (!may_send(operation->seq) || awaits_later_save(*operation)) break;
    if (!batch.empty() && bytes + operation->bytes.size() > bytes_max) break;
    metadata += kOperationBytes + operation->content_type.size() + operation->progress.size();
    if (!operation->fingerprint.empty()) metadata += kTextBytes + operation->fingerprint.size();
    if (operation->saves()) metadata += kSaveBytes + operation->signal.size();
    if (operation->workflow) metadata += bytes_in_frame(*operation->workflow);
    if (!batch.empty() && metadata > kFrameMetadataBytesMax - kMetadataSpare) break;
    bytes += operation->bytes.size();
    operation->sent_at = now;
    batch.push_back(operation);
    if (again_.empty()) {
      advance_unsent();
    } else {
      again_.erase(again_.begin());
    }
  }
  return batch;
}

bool OperationQueue::anticipates(std::size_t count) const {
  for (const Slot* slot : operations_) {
    if (count == 0) break;
    if (slot != nullptr && (*slot)->seq < unsent_ && (*slot)->anticipated) --count;
  }
  return count == 0;
}

void OperationQueue::forget_anticipation() {
  for (Slot* slot : operations_) {
    if (slot != nullptr && (*slot)->seq < unsent_) (*slot)->anticipated = false;
  }
}

std::vector<Token> OperationQueue::unstarted() const {
  std::vector<Token> tokens;
  for (const Slot* slot : operations_) {
    if (slot != nullptr && (*slot)->kind == OperationKind::kRelease && !(*slot)->started)
      tokens.push_back((*slot)->token);
  }
  return tokens;
}

std::vector<OperationCallback> OperationQueue::abandon() {
  std::vector<OperationCallback> callbacks;
  while (!empty()) {
    if (OperationCallback done = take_answered(first_).done) callbacks.push_back(std::move(done));
  }
  return callbacks;
}

}  // namespace baton::client
