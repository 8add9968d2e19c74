#include "tests/sim/door/door_cluster.h"

#include <utility>

#include "common/net/local_transport.h"
#include "manager/service/manager_parts.h"
#include "tests/support/with_auth.h"

namespace baton::sim {
namespace {

// Each part uses those above it.
struct ManagerAndDoor {
  ManagerAndDoor(const NodeContext& context, bool auth)
      : outer(context.transport, auth), transport(context.loop, outer) {}

  testing::AuthTransport outer;
  LocalTransport transport;
  RunningNode manager;
  std::shared_ptr<amqp::Door> amqp_door;
  std::shared_ptr<http::Door> door;
};

}  // namespace

DoorCluster::DoorCluster(SimWorld& world, bool auth) {
  BootOptions options{world.plan.sync, world.plan.stretch_bytes, world.plan.snapshot_log_bytes};
  if (auth) options.anonymous = "admin";
  center_ = std::make_unique<SimDaemon>(world, "center", boot_center(options));
  center_->start();
  for (std::size_t i = 0; i < kManagers; ++i) {
    managers_[i] = std::make_unique<SimDaemon>(world, host(i),
                                               with_door(i, boot_manager(host(i), options), auth));
    managers_[i]->start();
  }
}

Boot DoorCluster::with_door(std::size_t i, Boot boot, bool auth) {
  return [this, i, auth, boot = std::move(boot)](NodeContext outer,
                                                 OnFailed on_failed) -> Result<RunningNode> {
    const auto parts = std::make_shared<ManagerAndDoor>(outer, auth);
    const NodeContext context{outer.loop,       outer.worker, parts->transport,
                              outer.env,        outer.logger, outer.seed,
                              outer.background, outer.boot,   outer.log_workers};
    BATON_ASSIGN_OR_RETURN(parts->manager, boot(context, std::move(on_failed)));
    const http::OwnManager own{parts->transport, manager_address(host(i)), ~outer.seed | 1};
    Gate* gate = auth ? parts->manager.gate : nullptr;
    BATON_ASSIGN_OR_RETURN(
        parts->door, http::Door::open(outer.loop, outer.logger, {.manager = own, .gate = gate}));
    doors_[i] = parts->door;
    const OwnManager behind_amqp{
        .transport = own.transport,
        .address = own.address,
        .seed = outer.seed * 3 + 1,
        .name = [i] { return host(i); },
        .refuses_tasks = [manager = parts->manager.manager] { return manager->disk.is_low(); },
        .others_up = parts->manager.others_up};
    amqp_doors_[i] = parts->amqp_door = std::make_shared<amqp::Door>(
        outer.loop, outer.logger,
        amqp::DoorOptions{behind_amqp, *parts->manager.gate, *parts->manager.catalog});
    const auto drain = [both = parts.get()](Closure done) {
      both->door->close([both, done = std::move(done)] {
        both->amqp_door->close([both, done] { both->manager.drain(done); });
      });
    };
    RunningNode both{parts->manager.what, parts, drain, parts->manager.metrics};
    both.manager = parts->manager.manager;
    return both;
  };
}

}  // namespace baton::sim
