// Validates the requests of consumers. An error contains the message for the client.
#pragma once

#include "proto/broker.pb.h"

#include "common/base/status.h"

namespace baton::manager {

Status check_attach(const v1::Attach& attach);
Status check_demand(const v1::Demand& demand);
Status check_heartbeat(const v1::Heartbeat& heartbeat);
// Checks only the fields that the operation's kind uses.
Status check_operation(const v1::Operation& operation);

}  // namespace baton::manager
