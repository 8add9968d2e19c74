// Presence: reports consumers, managers and centers that come or go. Inactive before Rules::k5.
//
// A consumer is present while its connection is open and its manager is up. A bearer session counts
// as a consumer from its first demand; until then it only acts on the claims of other sessions.
#pragma once

#include <cstdint>

#include "center/core/tables/work.h"

namespace baton::center {

// How long a consumer stays listed after it has left, in lease time.
inline constexpr Millis kListedAfterGoing = std::chrono::seconds(60);

// Returns true if the session's connection is open and its manager is up.
bool is_reachable(const Tables& tables, const Session& session);

// Records that the session has attached or lost its connection.
void set_connected(Work& work, std::uint32_t session, bool connected);
// Records that the session has asked for tasks.
void set_consuming(Work& work, std::uint32_t session);
// Reports that the manager, and its consumers with it, went up or down.
void tell_manager_changed(Work& work, std::uint32_t manager);
void tell_center_came(Work& work);

// Upgrades existing sessions at the first entry of Rules::k5, without emitting events. Sessions
// with lines count as connected, and the age of a claim is taken from lease time.
void adopt_sessions(Tables& tables);

}  // namespace baton::center
