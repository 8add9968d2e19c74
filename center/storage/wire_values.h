// Wire conversions for the values shared by the messages between center and managers.
#pragma once

#include "proto/broker.pb.h"
#include "proto/error.pb.h"

#include "common/base/ids.h"
#include "common/base/status.h"
#include "common/base/wire/wire_ledger.h"
#include "common/base/wire/wire_uuid.h"

namespace baton::center {

using baton::from_wire;
using baton::to_wire;

// Both enums use the same numbers (common/base/status.h).
inline v1::ErrorCode to_wire(ErrorCode code) { return static_cast<v1::ErrorCode>(code); }

}  // namespace baton::center
