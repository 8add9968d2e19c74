// Features: what a peer says in its HELLO that it can do, beside what its version of the protocol has.
#pragma once

#include <string_view>

namespace baton {

// A manager beats at once when the center asks (proto/center.proto, ChannelGrants.ask).
inline constexpr std::string_view kBeatsWhenAsked = "beats_when_asked";
// Bearer sessions, and the operation RENEW.
inline constexpr std::string_view kBearerClaims = "bearer_claims";
// Names and types in the ledger, lists over all queues, the list of consumers.
inline constexpr std::string_view kTaskSearch = "task_search";
// The frames FOLLOW and EVENTS (proto/events.proto).
inline constexpr std::string_view kEventFeed = "events";

}  // namespace baton
