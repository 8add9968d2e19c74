// A manager as programs run it: with a door for the API, the page, health and metrics, and one
// for AMQP.
#pragma once

#include <functional>
#include <optional>

#include "common/daemon/daemon.h"
#include "manager/service/manager_node.h"

namespace baton::node {

// What `baton dev` puts between a manager and its clients, the doors among them.
struct ChaosLayer {
  std::function<std::unique_ptr<Transport>(Transport&)> wrap;  // Empty for none.
  std::string text;                                            // for the page
};

// Opens a ManagerNode and, if configured, its doors.
Result<RunningNode> open_manager(NodeContext context, const manager::ManagerOptions& options,
                                 const std::optional<DoorFlags>& door,
                                 const std::optional<AmqpFlags>& amqp,
                                 std::function<void(const Status&)> on_failed,
                                 const ChaosLayer& chaos = {});

}  // namespace baton::node
