// Carries out an operator's import by the same plans as the declarations of clients.
#pragma once

#include <cstdint>
#include <functional>

#include "gateway/amqp/broker/broker.h"

namespace baton::amqp {

// `done` gets the number of definitions that change something, or the first error. It may run inside
// the call.
void import_definitions(Broker& broker, const v1::ExchangeImport& request,
                        std::function<void(const Result<std::uint32_t>&)> done);

}  // namespace baton::amqp
