// Message conversions shared by ordinary and bearer sessions.
#pragma once

#include <string>
#include <string_view>

#include "proto/broker.pb.h"

#include "client/consumer.h"
#include "client/consumer/operation_queue.h"

namespace baton::client {

// Announces what every session can read.
void fill_session_hello(v1::Hello& hello);

// The caller must append `from.bytes` to the frame's payload.
void write_operation(const PendingOperation& from, v1::Operation* to);

// Returns invalid_argument if a run is malformed, or if the lengths do not add up to the payload.
Status check_deliveries(const v1::Tasks& tasks, std::string_view payload);
// Reads task `index` of a run, or a single task with index 0, and removes its bytes from the front of
// `payload`. REQUIRES: check_deliveries() has passed.
Delivery read_delivery(const v1::Delivery& from, std::uint32_t index, const std::string& queue,
                       const std::string& manager, std::string_view& payload);

// Returns the status contained in the metadata of an ERROR frame.
Status read_error(std::string_view metadata);

}  // namespace baton::client
