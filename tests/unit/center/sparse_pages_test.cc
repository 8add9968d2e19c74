// Tasks behave the same whether they are stored in their page or singly, and whether they share their options.
#include "tests/support/catch.h"
#include "tests/unit/center/ledger_driver.h"

namespace baton::center::test::sparse_pages_test {
namespace {

using namespace std::chrono_literals;

struct SparseWorld : LedgerDriver {
  using LedgerDriver::LedgerDriver;

  // Fills two more pages with finished tasks, and leaves one task in the second.
  void leave_behind() {
    CreatedRun run;
    run.count = 4096;
    run.queue = "other";
    run.is_void = true;
    create(m, {run});
    add(m, {}, "other");
    create(m, {run});
  }
  // Fails each claim until no further one comes, and returns how many there were.
  int fail_all_attempts() {
    attach(m, 1);
    int attempts = 0;
    for (demand(m, 1, 1); !grants().empty();
         demand(m, 1, static_cast<std::uint64_t>(attempts) + 1)) {
      operate(
          m, 1,
          operation(static_cast<std::uint64_t>(++attempts), OperationKind::kNack, grants().at(0)));
      pass(10s);
    }
    return attempts;
  }

  TestManager m = manager(1);
};

TEST_CASE("a task that is left among finished ones keeps its options, also after a restart") {
  SparseWorld world(GENERATE(Rules::k7, Rules::k8));
  TaskOptions options = GENERATE(TaskOptions(), TaskOptions{.order_key = "k", .latest = true},
                                 TaskOptions{.fair_key = "f"}, TaskOptions{.total_timeout = 1h});
  options.type = "mail";
  options.name = "welcome";
  options.delay = 5s;
  options.max_attempts = 2;
  options.backoff_min = options.backoff_max = 1s;
  const TaskId task = world.add(world.m, options, "q", 7, 1234);
  const auto facts_of = [&] {
    const TaskView v = world.view(task);
    return std::tuple(v.state, v.type, v.name, v.order_key, v.fair_key, v.payload_bytes,
                      v.created.ms, v.not_before.ms);
  };
  const auto before = facts_of();

  world.leave_behind();
  world.upgrade();
  world.tick(0ms);
  CHECK(facts_of() == before);
  world.restart();
  CHECK(facts_of() == before);

  world.pass(5s);
  CHECK(world.state(task) == TaskState::kReady);
  CHECK(world.fail_all_attempts() == 2);
  world.restart();
  CHECK(world.state(task) == TaskState::kDead);
  CHECK(world.view(task).name == "welcome");
  REQUIRE(world.act(TaskAction::kDiscard, task).status.ok());
  world.restart();
}

TEST_CASE("an upgrade to level 8 frees the sparse pages of a shard that gets no further task") {
  SparseWorld world(Rules::k7);
  for (int i = 0; i < 50; ++i) world.leave_behind();
  const std::size_t before = world.ledger().totals().memory_bytes;

  world.upgrade();
  world.tick(0ms);

  CHECK(world.ledger().totals().memory_bytes < before - 49 * 16'384);
}

TEST_CASE("tasks of one type keep their own limits") {
  SparseWorld world;
  world.add(world.m, {.max_attempts = 1, .type = "mail"}, "other");
  world.add(world.m, {.max_attempts = 4, .type = "mail", .backoff_max = 1s});
  world.add(world.m, {.max_attempts = 2, .type = "mail"}, "other");
  world.restart();
  CHECK(world.fail_all_attempts() == 4);
}

}  // namespace
}  // namespace baton::center::test::sparse_pages_test
