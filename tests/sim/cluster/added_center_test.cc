// Which directory becomes the member when an operator adds a center.
#include "tests/sim/cluster/sim_center_operator.h"
#include "tests/sim/copies/sim_managers.h"
#include "tests/support/catch.h"

namespace baton::sim::added_center_test {
namespace {

TEST_CASE("an added center joins although an earlier process has reported another directory",
          "[added_center]") {
  // The machine comes back before or after the leader gives up the old connection.
  const Millis back_after = GENERATE(100ms, 300ms, 500ms, 1100ms, 5000ms);
  CAPTURE(back_after);
  SimPlan plan;
  plan.centers = {.count = 3, .founders = 1, .lag_bytes_max = 1 << 20};
  plan.sync_time_max = plan.worker_delay_max = 1ms;
  plan.stretch_bytes = plan.snapshot_log_bytes = 1 << 20;
  SimWorld world(1, plan);
  BootOptions options{.stretch_bytes = plan.stretch_bytes,
                      .snapshot_log_bytes = plan.snapshot_log_bytes};
  options.centers = {"center1"};
  SimCenters centers(world, options);
  SimManagers managers(world, centers, options);
  SimCenterOperator admin(world, centers, {manager_address("manager1").to_string()});
  for (SimDaemon* center : centers.all()) center->start();
  managers.all().front()->start();
  world.scheduler.run_for(3s);
  REQUIRE(world.phrases["waiting to be added"] == 2);

  // After a power cut, nothing closes its connection to the leader.
  centers.all().at(1)->cut_power(back_after);
  centers.all().at(1)->swap_disk();
  world.healed = true;
  admin.start();

  CHECK(world.scheduler.run_until([&] { return admin.finished(); }, 30s));
  for (const SimFailure& failure : world.failures) FAIL_CHECK(failure.what);
}

}  // namespace
}  // namespace baton::sim::added_center_test
