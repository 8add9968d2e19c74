// The uid of a task: an identity that no other work has, in this cluster or in another.
//
// A task has the uid that is stored in its option `uid`, or else one that consists of its cluster's
// UidBase and its id. Applications store uids, so the results of these functions must never change.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "common/base/ids.h"
#include "common/base/time.h"

namespace baton {

// A random number that a cluster keeps for its whole life, also through restores. It is never 0, which
// stands for a cluster whose feature level is too low for uids.
using UidBase = std::uint64_t;

UidBase uid_base_of(ClusterId founded_as);
std::string uid_of_task(UidBase base, TaskId task);
// The run that a schedule makes for a time has this uid, however often a restore repeats that time.
std::string uid_of_run(UidBase base, std::string_view schedule, WallTime time);

}  // namespace baton
