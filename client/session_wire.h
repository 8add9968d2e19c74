// Operations and deliveries to and from their messages, for every kind of session.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "proto/broker.pb.h"

#include "client/consumer.h"
#include "client/operation_queue.h"

namespace baton::client {

// Everything but the payload piece.
void write_operation(const PendingOperation& from, v1::Operation* to);

// Two pieces for each delivery: its payload and its checkpoint.
Result<std::vector<std::string_view>> cut_deliveries(const v1::Tasks& tasks,
                                                     std::string_view payload);
Delivery read_delivery(const v1::Delivery& from, const std::string& queue,
                       const std::string& manager, std::string_view payload,
                       std::string_view checkpoint);

// The status that the metadata of an ERROR frame carries.
Status read_error(std::string_view metadata);

}  // namespace baton::client
