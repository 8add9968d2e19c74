// NodeDoor: the door of one node with its port, and the metrics that every node has.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "common/daemon/daemon.h"
#include "common/net/asio_loop.h"
#include "gateway/http/door.h"
#include "programs/node/metric_list.h"

namespace baton::node {

inline constexpr const char* kDiskIsLow = "the disk is nearly full: no new tasks are taken";

// Returns what NodeDoor::open() would find wrong in the flags.
Status check_door(const std::optional<DoorFlags>& flags);
// For RunningNode::status.
std::string status_of(const std::string& role, const std::vector<http::ReadyCheck>& checks);

// The information that a door needs from its node.
struct NodeBehind {
  std::string role;  // "center", "manager"
  std::string data;  // its directory
  std::function<std::vector<http::ReadyCheck>()> checks;
  std::function<void(MetricList&)> add_metrics;
  Gate& gate;
  std::function<AccessCounts()> refusals;
  std::optional<http::OwnManager> manager = {};
};

class NodeDoor {
 public:
  // Starts listening and changes `running`, so that a drain notifies the door and closes it first.
  // The node must outlive the door, and the door every call of `running`.
  static Result<std::unique_ptr<NodeDoor>> open(Logger& logger, const DoorFlags& flags,
                                                NodeBehind node, RunningNode& running);

 private:
  NodeDoor(const DoorFlags& flags, NodeBehind node);
  Status open_door(Logger& logger, const DoorFlags& flags);
  Status listen(Logger& logger, const DoorFlags& flags);
  void join(RunningNode& running);
  [[nodiscard]] std::vector<http::ReadyCheck> checks() const;
  std::string scrape();
  void add_own_metrics(MetricList& list) const;

  Loop& loop_;
  const NodeBehind node_;
  const std::shared_ptr<Tls> tls_;  // null without TLS
  const WallTime started_;
  bool draining_ = false;
  std::string scraped_;
  MonoTime scrape_again_at_{};
  std::optional<AsioWorker> worker_;  // only at a manager
  std::unique_ptr<http::Door> door_;
  std::unique_ptr<Listener> port_;  // declared last, because it calls the door
};

}  // namespace baton::node
