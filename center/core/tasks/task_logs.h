// Task logs: decides which chunks of a task's output are kept, and for how long.
//
// Of each attempt, the head and the tail are kept for as long as the task's row. A chunk between
// them is surplus. It stays for a few seconds, so that a follower sees everything.
#pragma once

#include <cstddef>
#include <cstdint>

#include "center/core/tables/work.h"

namespace baton::center {

inline constexpr Millis kLogSurplusStays{10'000};
inline constexpr std::size_t kLogAttemptsMax = 64;
// Limits on attempts plus chunks: for one task, and for all unless finished_max asks for more.
inline constexpr std::size_t kTaskLogItemsMax = 512;
inline constexpr std::size_t kLogItemsMax = 2'000'000;

// Adds the chunk of an output operation to the log of the claim in `row`. It replaces the chunks
// that it covers. Returns the part of it that is new, which may be empty.
NewOutput add_output(Work& work, std::uint32_t row, const Operation& operation);

// Makes all of the task's log surplus.
void forget_log(Work& work, TaskId task);

// Drops surplus chunks whose time is over, within the budget.
void trim_logs(Work& work);
// Returns true if trim_logs() has work to do.
bool log_trim_is_due(const Tables& tables);

// Decides about a stored chunk. REQUIRES: the ledger knows the task.
SettleVerdict settle_output(const Tables& tables, TaskId task, Token token, ShardId shard, Lsn lsn);

}  // namespace baton::center
