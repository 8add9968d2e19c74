// A manager as programs run it: with a door for the API, the page, health and metrics.
#pragma once

#include <functional>
#include <optional>

#include "common/daemon/daemon.h"
#include "manager/service/manager_node.h"

namespace baton::node {

// ManagerNode::open, and then its door if there is to be one.
Result<RunningNode> open_manager(NodeContext context, const manager::ManagerOptions& options,
                                 const std::optional<DoorFlags>& door,
                                 std::function<void(const Status&)> on_failed);

}  // namespace baton::node
