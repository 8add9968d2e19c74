// Converts between messages and the values that only a manager uses. Shared values are converted in
// common/base/wire/wire_ledger.h.
#pragma once

#include "proto/broker.pb.h"
#include "proto/center.pb.h"

#include "common/base/ids.h"
#include "common/base/record_kind.h"
#include "common/base/status.h"
#include "common/base/wire/wire_ledger.h"
#include "common/base/wire/wire_options.h"
#include "common/base/wire/wire_uuid.h"
#include "manager/core/created_reporter.h"
#include "manager/core/registration.h"

namespace baton::manager {

using baton::from_wire;
using baton::to_wire;

inline v1::ErrorCode to_wire(ErrorCode code) { return static_cast<v1::ErrorCode>(code); }
inline ErrorCode from_wire(v1::ErrorCode code) { return error_code_from_wire(code); }
// Unknown kinds pass through unchanged.
inline v1::RecordKind to_wire(RecordKind kind) { return static_cast<v1::RecordKind>(kind); }
inline RecordKind from_wire(v1::RecordKind kind) {
  return kind > UINT8_MAX ? RecordKind() : static_cast<RecordKind>(kind);
}

// Writes a created command, with queue ids in place of names where the reporter knows them. A delay
// is sent as the time remaining at `now` or, unless the center `takes_delays`, as its end on this
// machine's wall clock.
void to_wire(const CreatedBatch& batch, const CreatedReporter& reporter, const MachineTime& now,
             bool takes_delays, v1::Created& out);

RegisterAnswer from_wire(const v1::RegisterOutcome& outcome);

}  // namespace baton::manager
