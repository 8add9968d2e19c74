// SmallCluster: a center and a manager in simulated time, for the targets that put a door in front.
#pragma once

#include <memory>

#include "center/service/center_node.h"
#include "gateway/own_manager.h"
#include "manager/service/manager_node.h"
#include "tests/fuzz/fuzz_input.h"
#include "tests/fuzz/raw_connection.h"
#include "tests/support/sim_env.h"
#include "tests/support/sim_loop.h"
#include "tests/support/sim_network.h"
#include "tests/support/with_auth.h"

namespace baton::fuzz {

struct SmallCluster {
  // With `auth`, a caller who shows nothing is admin.
  explicit SmallCluster(bool auth) : guarded(outer, auth) {
    const auto on_failed = [](const Status& status) { FUZZ_CHECK(false, status.to_string()); };
    center::CenterOptions of_center;
    of_center.data = "/center";
    of_center.listen = {"host", 10000};
    center =
        center::CenterNode::open({loop, worker, transport, env, logger, 1}, of_center, on_failed)
            .value();
    manager::ManagerOptions of_manager;
    of_manager.data = "/manager";
    of_manager.listen = {"host", 7101};
    of_manager.centers = {of_center.listen};
    of_manager.anonymous = "admin";
    manager =
        manager::ManagerNode::open({loop, worker, transport, env, logger, 2}, of_manager, on_failed)
            .value();
    scheduler.run_for(std::chrono::milliseconds(100));
  }
  ~SmallCluster() { loop.kill(); }

  OwnManager own() {
    return {.transport = transport, .address = {"host", 7101}, .seed = 3, .name = [this] {
              return manager->name();
            }};
  }

  sim::SimScheduler scheduler{1};
  sim::SimNetwork network{scheduler};
  QuietLogger logger;
  sim::SimEnv env;
  sim::SimLoop loop{scheduler, "host"};
  sim::SimWorker worker{loop, sim::SimWorker::Mode::kInline};
  sim::SimTransport outer{network, loop, "host"};
  testing::AuthTransport guarded;
  LocalTransport transport{loop, guarded};
  std::unique_ptr<center::CenterNode> center;
  std::unique_ptr<manager::ManagerNode> manager;
};

}  // namespace baton::fuzz
