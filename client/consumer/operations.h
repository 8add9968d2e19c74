// Builds operations from the library's public options and validates them before sending.
#pragma once

#include <string>

#include "client/consumer.h"
#include "client/consumer/operation_queue.h"

namespace baton::client {

// The caller must fill in the task and the token.
PendingOperation ack_operation(std::string&& result, AckOptions&& options,
                               OperationCallback&& done);
PendingOperation nack_operation(std::string reason, NackOptions options, OperationCallback done);
PendingOperation save_operation(Progress progress, OperationCallback done);
PendingOperation suspend_operation(SuspendOptions options, OperationCallback done);

// Returns invalid_argument or too_large, naming the offending value.
Status check_operation(const PendingOperation& operation);

}  // namespace baton::client
