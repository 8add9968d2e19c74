// Converts the ledger's outcomes to their messages (proto/center.proto).
#pragma once

#include "proto/center.pb.h"

#include "center/core/effects.h"
#include "common/base/status.h"

namespace baton::center {

// `runs` says whether the manager takes them.
void encode_outcome(const Outcome& outcome, v1::Outcome* wire, bool runs = false);

// Writes the outcome for a command that was refused before it reached the ledger, using the message
// that its kind of command expects. REQUIRES: !status.ok().
void encode_refusal(const v1::Command& command, const Status& status, v1::Outcome* wire);

}  // namespace baton::center
