#include "tests/sim/cluster/sim_boot.h"

#include <utility>

#include "center/service/center_node.h"
#include "manager/service/manager_node.h"

namespace baton::sim {
namespace {

constexpr std::uint16_t kCenterPort = 10000;
constexpr std::uint16_t kManagerPort = 7101;

template <class Node>
RunningNode running(std::string_view what, std::shared_ptr<Node> node) {
  return {what, node, [node = node.get()](Closure done) { node->drain(std::move(done)); },
          [node = node.get()] { return log_fields(node->metrics()); }};
}

}  // namespace

Boot boot_center(const BootOptions& boot, const CenterSeat& seat) {
  center::CenterOptions options;
  options.listen = center_address(seat.host);
  options.name = seat.host;
  options.peers = seat.peers;
  options.election_timeout = seat.election_timeout;
  options.lag_bytes_max = seat.lag_bytes_max;
  options.data = "/data";
  options.snapshot_log_bytes = boot.snapshot_log_bytes;
  options.first_level = boot.first_level;
  options.replicas = boot.replicas;
  options.sync_mode = boot.sync_mode;
  options.disk_free_min = boot.disk_free_min;
  return [options](NodeContext context, OnFailed on_failed) -> Result<RunningNode> {
    BATON_ASSIGN_OR_RETURN(auto opened,
                           center::CenterNode::open(context, options, std::move(on_failed)));
    const center::CenterNode* center = opened.get();
    RunningNode node = running<center::CenterNode>("center ", std::move(opened));
    node.center = center;
    return node;
  };
}

Boot boot_manager(const std::string& host, const BootOptions& boot) {
  manager::ManagerOptions options;
  options.listen = manager_address(host);
  options.centers.clear();
  for (const std::string& center : boot.centers) options.centers.push_back(center_address(center));
  options.data = "/data";
  options.sync_mode = boot.sync_mode;
  options.stretch_bytes = boot.stretch_bytes;
  if (boot.copy_election_timeout > Duration(0))
    options.election_timeout = boot.copy_election_timeout;
  if (boot.tombstone_life > Millis(0)) options.tombstone_life = boot.tombstone_life;
  options.trust_tail = boot.trust_tail;
  if (boot.paces) options.surplus = {.allowance = 1, .saved_max = Duration(0)};
  options.disk_free_min = boot.disk_free_min;
  options.anonymous = boot.anonymous;
  options.zone = boot.zone;
  if (boot.move_rate > 0) options.move_rate = boot.move_rate;
  return [options](NodeContext context, OnFailed on_failed) -> Result<RunningNode> {
    BATON_ASSIGN_OR_RETURN(auto opened,
                           manager::ManagerNode::open(context, options, std::move(on_failed)));
    const manager::ManagerParts* parts = &opened->parts();
    manager::ManagerNode* own = opened.get();
    RunningNode node = running<manager::ManagerNode>("manager ", std::move(opened));
    node.manager = parts;
    node.gate = &own->gate();
    node.catalog = &own->catalog();
    node.others_up = [own] { return own->others_up(); };
    return node;
  };
}

Address center_address(const std::string& host) { return {host, kCenterPort}; }

Address manager_address(const std::string& host) { return {host, kManagerPort}; }

}  // namespace baton::sim
