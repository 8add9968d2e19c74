// The values that pass through SessionRelay: what clients ask, what is forwarded to the ledger,
// what goes back. The service translates them from and to the messages of proto/.
#pragma once

#include <cstdint>
#include <variant>
#include <vector>

#include "common/base/ids.h"
#include "common/base/ledger_values.h"
#include "common/base/status.h"

namespace baton::manager {

using CommandId = std::uint64_t;  // of a forwarded command, from 1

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
  Status status;  // conflict: attached elsewhere or later; not_found: removed
  ConnEpoch conn_epoch;
  GrantNumber grants;  // given out since attach
  std::vector<Grant> claims;
};

// ---- towards clients ----------------------------------------------------------------------------

struct TellAttached {
  ConnectionId connection = 0;
  std::uint64_t request = 0;
  Status status;
  ConnEpoch conn_epoch;
  std::vector<Token> kept;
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
  Status status;
  std::vector<Token> lost;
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

// The connection has lost its session: it must be closed.
struct TellClose {
  ConnectionId connection = 0;
  Status status;
};

// The payload must be found and delivered; SessionRelay::delivered or undeliverable ends it.
struct Deliver {
  ConnectionId connection = 0;
  Grant grant;
  bool lost = false;  // its claim has ended meanwhile: nobody is to work on it
};

// These operations will not be sent any more: their connection ended while the center was away.
struct Forgotten {
  std::vector<Operation> operations;
};

using RelayEffect = std::variant<TellAttached, TellWaitEnded, TellOperationsDone, TellHeartbeatDone,
                                 TellError, TellDied, TellLost, TellClose, Deliver, Forgotten>;

}  // namespace baton::manager
