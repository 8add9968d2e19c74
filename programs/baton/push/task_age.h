// Finds out how old a task is, which its delivery does not tell.
#pragma once

#include <chrono>
#include <functional>

#include "client/admin.h"
#include "common/base/ids.h"
#include "common/base/time.h"

namespace baton::push {

inline constexpr std::chrono::seconds kPostponedAgeMax = std::chrono::hours(24);
inline constexpr std::chrono::seconds kLookupPatience{2};

using AgeCallback = std::function<void(std::chrono::seconds)>;

// The age counts from the task's creation, and is 0 if the cluster does not answer. If that reaches
// kPostponedAgeMax, it counts from when the task became due or was redriven. Only the history has
// those times, and reading it is costly and needs the right `look`.
void find_age(client::Admin& admin, TaskId task, WallTime now, AgeCallback done);

}  // namespace baton::push
