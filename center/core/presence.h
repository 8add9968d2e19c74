// Presence: which consumers are there, and telling who came or went. Nothing before Rules::k3.
//
// A consumer is there while its connection is open and its manager up. A bearer session is a consumer
// from its first demand on: until then it only acts on the claims of others.
#pragma once

#include <cstdint>

#include "center/core/work.h"

namespace baton::center {

// For so long a consumer that went is still listed, in lease time.
inline constexpr Millis kListedAfterGoing = std::chrono::seconds(60);

// Whether the session's connection is open, at a manager that is up.
bool is_reachable(const Tables& tables, const Session& session);

// The session has attached, or its connection is over.
void set_connected(Work& work, std::uint32_t session, bool connected);
// The session has demanded tasks.
void set_consuming(Work& work, std::uint32_t session);
// The manager came or went, and with it its consumers.
void tell_manager_changed(Work& work, std::uint32_t manager);
void tell_center_came(Work& work);

// At the first entry of Rules::k3: sessions with lines count as connected, and claims as old as lease
// time says. Nobody is told.
void adopt_sessions(Tables& tables);

}  // namespace baton::center
