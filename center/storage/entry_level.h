// Keeps entries within the cluster's feature level, so that the Baton of that level replays them
// with the same effects. What it cannot do is refused (common/compat/needs.h); what it does in
// another way is rewritten here.
#pragma once

#include <string>

#include "proto/storage.pb.h"

#include "common/base/time.h"
#include "common/compat/feature_level.h"

namespace baton::center {

// Rewrites `entry` for `level` and encodes it. At level 1, delays and pauses become times on the
// wall clock, counted from `now`. REQUIRES: `level` meets the need of every command.
std::string encode_at_level(v1::LedgerEntry& entry, FeatureLevel level, WallTime now);

}  // namespace baton::center
