// Keeps entries within the cluster's feature level, so that the Baton of that level replays them
// with the same effects. What it cannot do is refused; what it does in another way is rewritten.
#pragma once

#include <string>

#include "proto/center.pb.h"
#include "proto/storage.pb.h"

#include "common/base/time.h"
#include "common/compat/feature_level.h"

namespace baton::center {

// Reports of new tasks need no level, because confirmed tasks cannot be refused. Managers check
// the options before they store a task.
LevelNeed level_need(const v1::Command& command);

// Rewrites `entry` for `level` and encodes it. At level 1, delays and pauses become times on the
// wall clock, counted from `now`. REQUIRES: `level` meets the need of every command.
std::string encode_at_level(v1::LedgerEntry& entry, FeatureLevel level, WallTime now);

}  // namespace baton::center
