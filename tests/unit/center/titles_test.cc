// Types and names of tasks, their use in transitions, and retention in the default queue.
#include "tests/support/catch.h"
#include "tests/unit/center/ledger_driver.h"

namespace titles_test {

using namespace baton;
using namespace baton::center;
using namespace baton::center::test;
using namespace std::chrono_literals;

namespace {

CreatedRun titled(std::uint32_t count, std::string queue, std::string type = "",
                  std::string name = "") {
  CreatedRun run;
  run.count = count;
  run.queue = std::move(queue);
  run.options.type = std::move(type);
  run.options.name = std::move(name);
  return run;
}

}  // namespace

TEST_CASE("a transition has its queue and type even if both are deleted in its entry") {
  LedgerDriver world;
  world.create(world.manager(1), {titled(2, "q", "a", "x"), titled(1, "q", "a", "y"),
                                  titled(1, "q", "b"), titled(1, "q")});
  const Effects& effects = world.apply({Batch{Incarnation(), {Purge{"q"}, RemoveQueue{"q"}}}});
  REQUIRE_FALSE(world.ledger().find_queue("q").ok());
  REQUIRE(effects.transitions.size() == 3);
  CHECK(effects.transitions[0].count == 3);
  CHECK(effects.type_of(effects.transitions[0]) == "a");
  CHECK(effects.type_of(effects.transitions[1]) == "b");
  CHECK(effects.type_of(effects.transitions[2]).empty());
  CHECK(world.ledger().queue_name(effects.transitions[2].queue) == "q");
  CHECK(world.ledger().outcome_totals() == OutcomeTotals{.created = 5, .cancelled = 5});
}

TEST_CASE("by older rules transitions join across queues, and default is like any queue") {
  LedgerDriver world(Rules::k1);
  world.create(world.manager(1), {titled(1, "default"), titled(1, "q"), titled(1, "q")});
  REQUIRE(world.effects().transitions.size() == 1);
  CHECK_FALSE(world.effects().transitions[0].queue);
  CHECK(world.ledger().find_queue("default").value().settings == QueueSettings());
}

TEST_CASE("tasks of one type and name cost less than a tenth of a byte more than plain ones") {
  const auto growth = [](const CreatedRun& run) {
    LedgerDriver world;
    const TestManager m = world.manager(1);
    world.create(m, {run});
    const std::size_t before = world.ledger().totals().memory_bytes;
    for (int i = 0; i < 100; ++i) world.create(m, {run});
    return world.ledger().totals().memory_bytes - before;
  };
  CHECK(growth(titled(1000, "q", "mail", "news")) < growth(titled(1000, "q")) + 10'000);
}

TEST_CASE("a name is freed with the last row that has it") {
  LedgerDriver world;
  const TestManager m = world.manager(1);
  const auto is_stored = [&] {
    const auto snapshot = world.ledger().snapshot();
    while (const auto page = snapshot->next_page()) {
      if (page->find("a rare name") != std::string::npos) return true;
    }
    return false;
  };
  const TaskId kept = world.add(m, {.name = "a rare name"});
  world.add(m, {.name = "a rare name"});
  world.restart();
  REQUIRE(world.act(TaskAction::kCancel, kept).status.ok());
  world.send(Incarnation(), Purge{"q"});
  CHECK(world.view(kept).name == "a rare name");
  CHECK(is_stored());
  REQUIRE(world.set({.keep_count = 0}).ok());
  CHECK_FALSE(is_stored());
}

TEST_CASE("default keeps the payloads of all that finished, however it was made") {
  LedgerDriver world;
  const TestManager m = world.manager(1);
  world.attach(m, 1);
  const int made_by = GENERATE(0, 1, 2);
  if (made_by == 1) REQUIRE(world.set({.max_attempts = 2}, "default").ok());
  if (made_by == 2) world.demand(m, 1, 0, "default");
  world.create(m, 3, "default");
  const TaskId delayed = world.add(m, {.delay = 1h}, "default");
  world.demand(m, 1, 2, "default");
  const std::vector<Grant> grants = world.grants();
  world.operate(m, 1, LedgerDriver::operation(1, OperationKind::kAck, grants.at(0)));
  CHECK(world.state(grants[0].task) == TaskState::kDone);
  CHECK(world.view(grants[0].task).payload_kept);
  for (const TaskId task : {grants.at(1).task, TaskId(m.shard, Offset(3)), delayed}) {
    REQUIRE(world.act(TaskAction::kCancel, task).status.ok());
    CHECK(world.state(task) == TaskState::kCancelled);
    CHECK(world.view(task).payload_kept);
  }
  CHECK(world.ledger().live(m.shard, Offset(1), Offset(5)).runs.at(0).count == 4);
}

}  // namespace titles_test
