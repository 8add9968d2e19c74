// How the daemons of a simulated cluster are started on their machines, and where they listen.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "center/service/peers.h"
#include "common/access/catalog_access.h"
#include "common/access/gate.h"
#include "common/base/limits.h"
#include "common/base/logger.h"
#include "common/base/status.h"
#include "common/compat/feature_level.h"
#include "common/net/node_context.h"
#include "common/net/transport.h"
#include "common/storage/log/commit_pacer.h"
#include "tests/sim/cluster/sim_plan.h"

namespace baton::center {
class CenterNode;
class Ledger;
}  // namespace baton::center

namespace baton::manager {
struct ManagerParts;
}  // namespace baton::manager

namespace baton::sim {

// A running node, whatever its class.
struct RunningNode {
  std::string_view what;  // The prefix of its metric names.
  std::shared_ptr<void> node;
  std::function<void(std::function<void()> done)> drain;
  // Returns the counters of this life, which the world sums up.
  std::function<std::vector<LogField>()> metrics;
  const center::CenterNode* center = nullptr;                // if it is one
  const manager::ManagerParts* manager = nullptr;            // likewise
  Gate* gate = nullptr;                                      // a manager's
  CatalogAccess* catalog = nullptr;                          // likewise
  std::function<std::vector<std::string>()> others_up = {};  // likewise
};
using OnFailed = std::function<void(const Status&)>;
// Starts a daemon from the machine's "/data".
using Boot = std::function<Result<RunningNode>(NodeContext context, OnFailed on_failed)>;

struct BootOptions {
  SyncMode sync_mode = SyncMode::kAdaptive;
  std::size_t stretch_bytes = 0;         // of managers
  std::uint64_t snapshot_log_bytes = 0;  // of the center
  FeatureLevel first_level = kFeatureLevelNewest;
  bool paces = false;                          // managers allow hardly any surplus
  std::vector<std::string> centers{"center"};  // the hosts that managers are given
  std::uint32_t replicas = 1;                  // of a new cluster's shards
  Duration copy_election_timeout{};            // 0 is the managers' default
  Millis tombstone_life{0};                    // likewise
  bool trust_tail = false;                     // of managers
  std::string anonymous = {};
  std::uint64_t disk_free_min = kSmallDiskFloor;
  std::string zone = {};
  std::uint64_t move_rate = 0;  // 0 is the managers' default
};
// What tells one of several centers from a sole one.
struct CenterSeat {
  std::string host = "center";  // also its name
  center::Peers peers{};
  Duration election_timeout = kElectionTimeoutDefault;
  std::uint64_t lag_bytes_max = 0;
};
Boot boot_center(const BootOptions& options, const CenterSeat& seat = {});
Address center_address(const std::string& host);
Boot boot_manager(const std::string& host, const BootOptions& options);
Address manager_address(const std::string& host);

}  // namespace baton::sim
