// Tests what a center concludes from its ledger and from the memory of its process.
#include "center/service/memory/memory_watch.h"

#include "tests/support/catch.h"
#include "tests/support/manual_loop.h"
#include "tests/unit/center/ledger_driver.h"
#include "tests/unit/center_service/center_fixture.h"

namespace baton::center::memory_watch_test {

constexpr std::uint64_t kMiB = 1 << 20;
constexpr std::uint32_t kBatch = 500;

struct Bench {
  MemoryWatch watch_with(std::uint64_t max, std::uint64_t limit) {
    return {loop,
            logger,
            "c1",
            {[this] { return process_bytes; }, [limit] { return limit; }, [this] { ++trims; }},
            max};
  }

  baton::testing::ManualLoop loop;
  testing::CapturingLogger logger;
  test::LedgerDriver world;
  test::TestManager manager = world.manager(1);
  std::uint64_t process_bytes = 0;
  int trims = 0;
};

TEST_CASE_METHOD(Bench, "a backlog is refused while the machine could still hold it all failed") {
  // The machine's memory, and how much of it the center may need.
  const auto [limit, room] = GENERATE(table<std::uint64_t, std::uint64_t>(
      {{0, 12 * kMiB}, {12 * kMiB, 12 * kMiB}, {99 * kMiB, 12 * kMiB}, {8 * kMiB, 8 * kMiB}}));
  MemoryWatch watch = watch_with(4 * kMiB, limit);
  process_bytes = kMiB;
  REQUIRE(world.set({.keep_count = 10}).ok());
  std::uint64_t tasks = 0;
  for (; watch.last().state() < v1::MEMORY_REFUSING && tasks < 100'000; tasks += kBatch) {
    REQUIRE(world.create(manager, kBatch).status.ok());
    watch.tick(world.ledger());
  }
  CHECK(process_bytes + tasks * 350 < room);
  CHECK(process_bytes + tasks * 350 > room / 100 * 89);
  CHECK_THAT(watch.last().explanation(), Catch::Contains("add workers"));
}

TEST_CASE_METHOD(Bench, "no memory is set aside for the failure of a task that has a row") {
  world.create(manager, 10);
  world.attach(manager, 1);
  world.demand(manager, 1, 4);
  const std::vector<Grant> grants = world.grants();
  Operation nack = test::LedgerDriver::operation(1, OperationKind::kNack, grants.at(0));
  world.operate(manager, 1, nack);
  REQUIRE(world.state(nack.task) == TaskState::kDelayed);

  HoldingsCounter counter;
  counter.count_more(world.ledger(), 10);
  CHECK(counter.last().unfinished == 10);
  CHECK(counter.last().without_row == 6);
}

TEST_CASE_METHOD(Bench, "a backlog that has failed leaves room for what its handlers send") {
  constexpr std::uint32_t kTasks = 1000;
  constexpr std::uint64_t kMax = 200 * std::uint64_t{kTasks};
  MemoryWatch watch = watch_with(kMax, 3 * kMax);
  const auto state_at = [&](std::uint64_t percent) {
    process_bytes = kMax / 100 * percent;
    watch.tick(world.ledger());
    return watch.last().state();
  };
  REQUIRE(world.set({.keep = KeepFinished::kNone}).ok());
  world.create(manager, kTasks);
  REQUIRE(state_at(5) == v1::MEMORY_OK);

  world.attach(manager, 1);
  world.demand(manager, 1, kTasks);
  const std::vector<Grant> grants = world.grants();
  REQUIRE(grants.size() == kTasks);
  const bool is_due = GENERATE(false, true);
  for (std::uint32_t at = 0; at < kTasks; ++at) {
    Operation nack = test::LedgerDriver::operation(at + 1, OperationKind::kNack, grants[at]);
    if (is_due) nack.delay = Millis(0);
    world.operate(manager, 1, nack);
  }
  CHECK(state_at(180) == v1::MEMORY_REFUSING);
  CHECK(state_at(280) == v1::MEMORY_EXHAUSTED);
}

TEST_CASE_METHOD(Bench, "far below its maximum, a center trims once its ledger has halved") {
  MemoryWatch watch = watch_with(1000 * kMiB, 0);
  const auto pass_seconds = [&] {
    for (int second = 0; second < 6; ++second) watch.tick(world.ledger());
  };
  TaskOptions options;
  std::vector<TaskId> tasks;
  while (world.ledger().totals().memory_bytes < 3 * kMiB) {
    for (int i = 0; i < 100; ++i) {
      options.name = options.type = std::string(190, 'n') + std::to_string(tasks.size());
      tasks.push_back(world.add(manager, options));
    }
    pass_seconds();
  }
  REQUIRE(world.set({.keep = KeepFinished::kNone}).ok());
  const auto cancel_until = [&](std::size_t left) {
    for (; tasks.size() > left; tasks.pop_back()) world.act(TaskAction::kCancel, tasks.back());
    pass_seconds();
  };
  cancel_until(tasks.size() * 3 / 4);
  CHECK(trims == 0);
  cancel_until(0);
  CHECK(trims == 1);
  pass_seconds();
  CHECK(trims == 1);
}

}  // namespace baton::center::memory_watch_test
