// The types of exchanges: what their arguments and bindings may be, and the rules of the two that are
// plug-ins in RabbitMQ. Does no I/O.
#pragma once

#include <string>
#include <string_view>

#include "common/base/time.h"
#include "gateway/amqp/routing/binding_index.h"
#include "gateway/amqp/wire/message.h"
#include "gateway/amqp/wire/refusal.h"

namespace baton::amqp {

inline constexpr std::string_view kDelayedMessage = "x-delayed-message";
inline constexpr std::string_view kConsistentHash = "x-consistent-hash";

// Checks the type and the arguments of a declaration, and stores what they mean.
Refusal read_exchange_type(const std::string& type, const Table& arguments,
                           v1::StoredExchange& into);
// Returns the type by which the exchange matches its bindings.
inline const std::string& routing_type(const v1::StoredExchange& exchange) {
  return exchange.type() == kDelayedMessage ? exchange.delayed_type() : exchange.type();
}
// `type` is the routing type of the binding's source.
Refusal check_binding(std::string_view type, std::string_view key, const Table& arguments);

// Returns what the header x-delay asks for, or 0.
Millis delay_of(const Message& message);
// Chooses one binding, with a chance in proportion to the number in its key. When a binding comes or
// goes, only the messages for that binding change their way. REQUIRES: there is a binding.
const Binding& choose_by_hash(const v1::StoredExchange& exchange, const Bindings& bindings,
                              const Message& message);

}  // namespace baton::amqp
