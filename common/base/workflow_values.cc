#include "common/base/workflow_values.h"

#include "common/base/limits.h"
#include "common/base/task_signal.h"
#include "common/base/text/utf8.h"

namespace baton {

Status validate_message(const TaskMessage& message) {
  if (message.value.size() > kMessageValueBytesMax) {
    return {ErrorCode::kTooLarge, "the message's value has " +
                                      std::to_string(message.value.size()) +
                                      " bytes, the limit is 4,096"};
  }
  if (message.value.empty() || !is_utf8(message.value))
    return {ErrorCode::kInvalidArgument, "a message's value must be JSON in UTF-8"};
  if (message.id.size() > kTaskTextBytesMax)
    return {ErrorCode::kInvalidArgument, "a message's id can have at most 200 bytes"};
  if (validate_signal_name(message.name).ok()) return {};
  return {ErrorCode::kInvalidArgument,
          "a message's name must be 1 to 200 bytes of UTF-8 without control characters, and "
          "neither . nor .."};
}

Status validate_workflow_options(const WorkflowOptions& options) {
  if (options.keep >= kCheckpointPiecesMax)
    return {ErrorCode::kInvalidArgument, "a checkpoint has at most 64 pieces, so keep is 0 to 63"};
  if (options.received.size() > kInboxMessagesMax)
    return {ErrorCode::kInvalidArgument, "one save can receive at most 256 messages"};
  if (options.forget_signals.size() > kSignalsPerTaskMax)
    return {ErrorCode::kInvalidArgument, "one save can forget at most 32 signals"};
  for (const std::string& name : options.forget_signals)
    BATON_RETURN_IF_ERROR(validate_signal_name(name));
  if (options.step_failure.size() > kReasonBytesMax)
    return {ErrorCode::kInvalidArgument, "the failure of a step has at most 1,024 bytes"};
  const bool needs_keep = !options.received.empty() || !options.forget_signals.empty() ||
                          options.children_read || options.cancel_children;
  if (options.keep || !needs_keep) return {};
  return {ErrorCode::kInvalidArgument,
          "only a save with keep can receive messages, forget signals, or read or cancel children"};
}

}  // namespace baton
