// A center as programs run it: with a door for health and metrics.
#pragma once

#include <functional>
#include <optional>

#include "center/service/center_node.h"
#include "common/daemon/daemon.h"

namespace baton::node {

// Opens a CenterNode and, if configured, its door.
Result<RunningNode> open_center(NodeContext context, const center::CenterOptions& options,
                                const std::optional<DoorFlags>& door,
                                std::function<void(const Status&)> on_failed);

}  // namespace baton::node
