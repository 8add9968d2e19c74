// Times that `consume --exec` and agents share.
#pragma once

#include <chrono>

#include "common/base/time.h"

namespace baton::exec {

// How long a task whose command could not start is held before it is released.
inline constexpr Duration kStartPause = std::chrono::seconds(1);
// Reporting a start costs a ledger entry, so skip it for commands that finish sooner than this.
inline constexpr Duration kReportStartAfter = std::chrono::milliseconds(200);
// How long to keep reading after the command exits, for the sake of `exec > >(tee log)`. What a
// background process writes later is not part of the result.
inline constexpr Duration kOutputGrace = std::chrono::seconds(1);

}  // namespace baton::exec
