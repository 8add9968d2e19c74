// Leases: decides when a claim expires.
//
// Lease time can be up to one tick behind, so every deadline includes kTickCap. That way the ledger
// never ends a lease earlier than its holder expects.
#pragma once

#include <cstdint>

#include "center/core/tables/work.h"

namespace baton::center {

// Returns the lease of a new claim: `asked`, cut to the task's own timeouts. Only a bearer's lease
// is cut below kLeaseMin.
Millis lease_of(const Tables& tables, const TaskRow& row, Millis asked);

// Returns the lease time past which heartbeats do not renew the claim, without kTickCap.
std::int64_t attempt_end_ms(const Tables& tables, const TaskRow& row);
// Returns the time from the grant to that end, or 0 before Rules::k6.
Millis time_limit_of(const Tables& tables, const TaskRow& row);

// Makes the claim last for at least `asked` from now. A bearer's claim never outlasts the task's own
// attempt timeout.
void extend_claim(Work& work, std::uint32_t slot, Millis asked);
// Extends the claim by its own lease, but not past the attempt timeout, so that a handler that hangs
// cannot keep the task forever. A lease that reaches that end lasts `grace` longer.
void renew_claim(Work& work, std::uint32_t slot, Millis grace = {});

}  // namespace baton::center
