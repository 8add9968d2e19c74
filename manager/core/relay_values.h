// The inputs and effects of SessionRelay. The values that it shares with the ledger are in
// common/base/ledger_values.h.
#pragma once

#include <cstddef>
#include <cstdint>
#include <variant>
#include <vector>

#include "common/base/ids.h"
#include "common/base/ledger_values.h"
#include "common/base/status.h"

namespace baton::manager {

using CommandId = std::uint64_t;  // Numbers the forwarded commands, starting at 1.

struct ClaimCounts {
  std::size_t at_work = 0;  // Delivered, and not yet ended by the consumer.
  std::size_t ending = 0;   // Ended, and not yet answered by the ledger.

  friend bool operator==(const ClaimCounts&, const ClaimCounts&) = default;
};

// ---- towards the ledger -------------------------------------------------------------------------

using RelayCommand = std::variant<AttachSession, SessionDemand, SessionEndWait, SessionClosed,
                                  SessionOperations, SessionHeartbeat, GiveBack>;

// ---- from the ledger ----------------------------------------------------------------------------

struct ResyncItem {
  SessionId session;
  ConnEpoch conn_epoch;
  std::uint64_t credit_total = 0;
  GrantNumber last_number;
};

struct ResyncResult {
  SessionId session;
  // It is conflict if the session is attached elsewhere or later, not_found if it was removed, and
  // retry_later if `claims` has only the first ones.
  Status status;
  ConnEpoch conn_epoch;
  GrantNumber grants;  // The number of grants since the attach.
  std::vector<Grant> claims;
};

// ---- towards clients ----------------------------------------------------------------------------

struct TellAttached {
  ConnectionId connection = 0;
  std::uint64_t request = 0;
  AttachOutcome outcome;
};

struct TellWaitEnded {
  ConnectionId connection = 0;
  std::uint64_t request = 0;
  LineId line;
};

struct TellOperationsDone {
  ConnectionId connection = 0;
  std::uint64_t request = 0;
  std::vector<OperationOutcome> outcomes;
};

struct TellHeartbeatDone {
  ConnectionId connection = 0;
  std::uint64_t request = 0;
  HeartbeatOutcome outcome;
};

struct TellError {
  ConnectionId connection = 0;
  std::uint64_t request = 0;
  Status status;
};

struct TellDied {
  ConnectionId connection = 0;
  ConnEpoch conn_epoch;
  std::vector<GrantNumber> numbers;
};

struct TellLost {
  ConnectionId connection = 0;
  std::vector<LostClaim> claims;
};

// Ask an agent for a heartbeat, because its orders have changed.
struct TellWake {
  ConnectionId connection = 0;
};

// Close the connection, because it has lost its session.
struct TellClose {
  ConnectionId connection = 0;
  Status status;
};

// Fetch and deliver the payload. Then call SessionRelay::delivered(), undeliverable() or
// lost_undelivered().
struct Deliver {
  ConnectionId connection = 0;
  Grant grant;
  bool lost = false;  // The claim has ended in the meantime, so the task must not be delivered.
};

// These operations will get no answer from the ledger: the relay refused them, or their connection
// closed while the center was away.
struct Forgotten {
  std::vector<Operation> operations;
};

using RelayEffect =
    std::variant<TellAttached, TellWaitEnded, TellOperationsDone, TellHeartbeatDone, TellError,
                 TellDied, TellLost, TellWake, TellClose, Deliver, Forgotten>;

}  // namespace baton::manager
