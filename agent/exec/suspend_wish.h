// Parses BATON_SUSPEND_FILE, in which a command that exits with 0 says what its task waits for.
//
// The lines are "delay DURATION", "signal NAME", both of these, or "children".
#pragma once

#include <optional>
#include <string_view>

#include "client/consumer.h"
#include "common/base/status.h"

namespace baton::exec {

// Empty if the task is done. An error must fail the attempt: an ack would drop the remaining steps.
using SuspendWish = Result<std::optional<client::SuspendOptions>>;

SuspendWish parse_suspend_wish(std::string_view text);

}  // namespace baton::exec
