// Message conversions shared by ordinary and bearer sessions.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "proto/broker.pb.h"

#include "client/consumer.h"
#include "client/operation_queue.h"

namespace baton::client {

// The caller must append `from.bytes` to the frame's payload.
void write_operation(const PendingOperation& from, v1::Operation* to);

// Returns two pieces for each delivery: its payload and its checkpoint.
Result<std::vector<std::string_view>> cut_deliveries(const v1::Tasks& tasks,
                                                     std::string_view payload);
Delivery read_delivery(const v1::Delivery& from, const std::string& queue,
                       const std::string& manager, std::string_view payload,
                       std::string_view checkpoint);

// Returns the status contained in the metadata of an ERROR frame.
Status read_error(std::string_view metadata);

}  // namespace baton::client
