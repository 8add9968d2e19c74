// A few seeds and steps of moves and backups. The campaign's parts move-sim and backup-sim run many.
#include <cstdint>
#include <string>
#include <vector>

#include "tests/sim/cluster/sim_run.h"
#include "tests/sim/moves/capacity.h"
#include "tests/support/catch.h"
#include "tests/support/environment.h"

namespace baton::sim::moves_sim_test {
namespace {

SimVerdict run_checked(std::uint64_t seed, const SimShape& shape) {
  SimRunOptions options;
  options.shape = shape;
  SimVerdict verdict = run_seed(seed, options);
  CAPTURE(seed, shape.replicas, shape.topics, shape.crash_step);
  CHECK(verdict.violations == std::vector<std::string>{});
  return verdict;
}

TEST_CASE("data moves under faults without a loss, and comes to rest", "[moves]") {
  Sometimes sometimes = run_checked(1, {.moves = true}).sometimes;
  sometimes.add(run_checked(1, {.replicas = 3, .moves = true}).sometimes);

  CHECK(sometimes.count("manager drained") > 0);
  CHECK(sometimes.count("waiting tasks moved") > 0);
}

TEST_CASE("a copy may leave and come back while its garbage is judged", "[moves]") {
  run_checked(1111, {.centers = 3, .moves = true});
}

TEST_CASE("a backup under faults fails, or restores to all that was confirmed", "[backups]") {
  const Sometimes sometimes = run_checked(1, {.topics = true, .backups = true}).sometimes;

  CHECK(sometimes.count("backup restored") > 0);
  CHECK(sometimes.count("restored event compared") > 0);
}

TEST_CASE("the pieces and messages of workflows outlive moves and a restore", "[moves][backups]") {
  const Sometimes sometimes =
      run_checked(1, {.workflows = true, .moves = true, .backups = true}).sometimes;

  CHECK(sometimes.count("restored pieces compared") > 0);
}

TEST_CASE("a drain, a repair, a balance, a backup and a restore outlive a crash",
          "[moves][backups]") {
  using enum Swept;
  for (const Swept operation : {kDrain, kRepair, kBalance, kBackup, kRestore}) {
    CAPTURE(operation);
    const std::size_t replicas = operation == kRepair || operation == kBalance ? 3 : 1;
    run_checked(1, {.replicas = replicas, .swept = operation, .crash_step = 60});
  }
}

TEST_CASE("three full managers hold more once they are five", "[moves]") {
  if (!testing::is_slow_run()) return;
  constexpr std::uint64_t kRoomBytes = std::uint64_t{8} << 20;
  SimRunOptions options;
  options.shape.replicas = 3;
  const Capacity grown = measure_capacity(1, {3, 5, kRoomBytes}, options);

  CHECK(grown.violations == std::vector<std::string>{});
  CHECK(grown.bytes > kRoomBytes * 5 / 4);  // Each of three stores everything.
}

}  // namespace
}  // namespace baton::sim::moves_sim_test
