// The settings that a queue starts with in a cluster that began at feature level 8.
//
// The table in queue_settings.h has those of an upgraded cluster, which are also what a daemon or a
// snapshot without a setting means. The ledger decides by these values, so changing one needs a new level.
#pragma once

#include "common/base/queue_settings.h"

namespace baton {

inline constexpr QueueSettings kNewClusterSettings{.keep_unfinished_keys = true,
                                                   .keep_payload_bytes = 4096};

}  // namespace baton
