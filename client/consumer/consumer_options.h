// Checks ConsumerOptions.
#pragma once

#include "client/consumer.h"

namespace baton::client {

// Returns invalid_argument if an option is out of range.
Status validate(const ConsumerOptions& options);

}  // namespace baton::client
