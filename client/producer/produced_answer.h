// Reads a manager's answer to PRODUCE.
#pragma once

#include <cstddef>

#include "proto/broker.pb.h"

#include "common/base/status.h"
#include "common/net/frame.h"

namespace baton::client {

// Fails unless the answer has an outcome for each of the request's `items`, and an id for each task
// that it confirms. After a failure, the tasks may or may not have been stored.
Status read_produced(const Frame& frame, std::size_t items, v1::Produced& produced);

}  // namespace baton::client
