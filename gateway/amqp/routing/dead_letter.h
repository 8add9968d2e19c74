// How a task becomes a message again, and a message a dead letter. Does no I/O.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "gateway/amqp/routing/topology.h"

namespace baton::amqp {

// The reasons in x-death. A task that the door lets die has one of these as its reason.
inline constexpr std::string_view kRejected = "rejected";
inline constexpr std::string_view kExpired = "expired";
inline constexpr std::string_view kMaxLength = "maxlen";
inline constexpr std::string_view kDeliveryLimit = "delivery_limit";

// This header marks a stored message whose x-death came from its publisher. Those deaths are
// delivered, but forgotten at the next death: only deaths since the last publish can form a cycle.
inline constexpr std::string_view kRepublished = "x-baton-republished";

// A task that did not come through the door looks as if it was published to the default exchange.
Message message_of(const Queue& queue, const TaskOptions& options, std::string payload);

// Takes the reason why the ledger has a task as dead.
std::string_view death_reason(std::string_view reason);
// Records the death in the message's headers, and addresses it to the queue's dead-letter exchange.
void make_dead_letter(Message& message, const Queue& queue, std::string_view reason, WallTime now);
// Removes the queues where the dead letter has died before, unless a consumer has rejected it since.
// It would circle for ever.
void break_circles(const Message& message, std::vector<QueuePtr>& queues);
// Forgets the oldest deaths until the message fits into a task's headers.
void shorten_deaths(Message& message, std::size_t headers_bytes_max);

}  // namespace baton::amqp
