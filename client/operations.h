// Operations as their callers word them, and the limits that are checked before one is sent.
#pragma once

#include <string>

#include "client/consumer.h"
#include "client/operation_queue.h"

namespace baton::client {

// Task and token are left for the caller to fill in.
PendingOperation ack_operation(std::string result, AckOptions options, OperationCallback done);
PendingOperation nack_operation(std::string reason, NackOptions options, OperationCallback done);
PendingOperation save_operation(Progress progress, OperationCallback done);

// invalid_argument or too_large, with what is over its limit.
Status check_operation(const PendingOperation& operation);

}  // namespace baton::client
