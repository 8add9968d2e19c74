#include "client/consumer/operations.h"

#include <utility>

#include "common/base/limits.h"
#include "common/base/task_signal.h"
#include "common/base/text/utf8.h"
#include "common/base/text/visible.h"

namespace baton::client {
namespace {

Status check_size(const char* what, std::size_t bytes, std::size_t bytes_max) {
  if (bytes <= bytes_max) return Status();
  return Status(ErrorCode::kTooLarge, std::string(what) + " of " + std::to_string(bytes) +
                                          " bytes, at most " + std::to_string(bytes_max));
}

Status check_text(const char* what, const std::string& text) {
  BATON_RETURN_IF_ERROR(check_size(what, text.size(), kTaskTextBytesMax));
  if (is_utf8(text)) return Status();
  return Status(ErrorCode::kInvalidArgument, std::string(what) + " is not UTF-8");
}

Status check_saved(const PendingOperation& operation) {
  BATON_RETURN_IF_ERROR(check_size("checkpoint", operation.bytes.size(), kResultBytesMax));
  if (operation.step && operation.bytes.empty())
    return {ErrorCode::kInvalidArgument, "a step needs a checkpoint that is not empty"};
  if (operation.percent.value_or(0) > 100)
    return {ErrorCode::kInvalidArgument, "progress is outside 0 to 100 percent"};
  return check_text("progress", operation.progress);
}

Status check_wait(const Operation& operation) {
  if (!operation.has_valid_wait()) {
    return {ErrorCode::kInvalidArgument,
            "a suspended task must wait for a delay, a signal or both, or else for its children"};
  }
  if (const Millis delay = operation.delay.value_or(Millis(0));
      delay < Millis(0) || delay > kTaskSpanMax)
    return {ErrorCode::kInvalidArgument, "the delay is outside 0 to 10 years"};
  return operation.signal.empty() ? Status() : validate_signal_name(operation.signal);
}

}  // namespace

PendingOperation ack_operation(std::string&& result, AckOptions&& options,
                               OperationCallback&& done) {
  if (options.result_cut) options.content_type.clear();
  return {{.kind = OperationKind::kAck,
           .on_failed_child = options.on_failed_child,
           .result_cut = options.result_cut,
           .writer_killed = options.writer_killed},
          std::move(done),
          std::move(result),
          std::move(options.content_type)};
}

PendingOperation nack_operation(std::string reason, NackOptions options, OperationCallback done) {
  if (reason.empty()) reason = options.fingerprint;  // The ledger keeps the two only together.
  reason.resize(utf8_cut(reason, kReasonBytesMax).size());
  return {{.kind = OperationKind::kNack,
           .delay = options.delay,
           .dead = options.dead,
           .cut_off = options.cut_off,
           .fingerprint = std::string(utf8_cut(visible(options.fingerprint), kTaskTextBytesMax))},
          std::move(done),
          std::move(reason)};
}

PendingOperation save_operation(Progress progress, OperationCallback done) {
  PendingOperation operation{{.kind = OperationKind::kSave,
                              .percent = progress.percent,
                              .progress = std::move(progress.text),
                              .checkpoint = progress.checkpoint.has_value(),
                              .step = progress.step,
                              .save_number = progress.number},
                             std::move(done)};
  if (progress.checkpoint) operation.bytes = std::move(*progress.checkpoint);
  return operation;
}

PendingOperation suspend_operation(SuspendOptions options, OperationCallback done) {
  PendingOperation operation = save_operation(std::move(options.saved), std::move(done));
  operation.kind = OperationKind::kSuspend;
  operation.delay = options.delay;
  operation.signal = std::move(options.signal);
  operation.children = options.children;
  return operation;
}

Status check_operation(const PendingOperation& operation) {
  switch (operation.kind) {
    case OperationKind::kAck:
      if (operation.bytes.empty() && operation.content_type.empty()) return Status();
      BATON_RETURN_IF_ERROR(check_size("result", operation.bytes.size(), kResultBytesMax));
      return check_text("content type", operation.content_type);
    case OperationKind::kNack:
      if (!operation.delay || (*operation.delay >= Millis(0) && *operation.delay <= kTaskSpanMax))
        return Status();
      return Status(ErrorCode::kInvalidArgument, "the delay of a nack is outside 0 to 10 years");
    case OperationKind::kPostpone:
      return check_wait(operation);
    case OperationKind::kSuspend:
      BATON_RETURN_IF_ERROR(check_wait(operation));
      return check_saved(operation);
    case OperationKind::kExtend:
      return validate_lease(operation.lease);
    case OperationKind::kSave:
      if (!operation.percent && !operation.checkpoint && operation.progress.empty())
        return Status(ErrorCode::kInvalidArgument, "there is nothing to save");
      return check_saved(operation);
    case OperationKind::kTimeOut:
      if (operation.time_limit > Millis(0) && operation.time_limit <= kTaskSpanMax) return Status();
      return Status(ErrorCode::kInvalidArgument, "the time limit is outside 1 ms to 10 years");
    case OperationKind::kOutput:
    case OperationKind::kRelease:
    case OperationKind::kRenew:
    case OperationKind::kHandOver:
      return Status();
  }
  return Status();
}

}  // namespace baton::client
