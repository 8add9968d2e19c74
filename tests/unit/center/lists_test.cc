// Queries: paged lists, lookups and live offsets.
#include "tests/support/catch.h"
#include "tests/unit/center/ledger_driver.h"

namespace lists_test {

using namespace baton;
using namespace baton::center;
using namespace baton::center::test;

TEST_CASE("a list of tasks goes on from its cursor and ends with an empty one") {
  LedgerDriver world;
  const TestManager m = world.manager(1);
  const TestManager n = world.manager(2);
  for (int i = 0; i < 5; ++i) {
    world.create(m, 3, "a");
    world.create(m, 2, "b");
    world.create(n, 1, "a");
  }
  std::vector<TaskId> seen;
  std::string cursor;
  do {
    const TaskPage page = world.ledger().list_tasks("a", TaskState::kReady, {}, cursor, 4);
    CHECK(page.tasks.size() <= 4);
    for (const TaskView& view : page.tasks) seen.push_back(view.task);
    cursor = page.next;
  } while (!cursor.empty());
  CHECK(seen.size() == 20);
  CHECK(std::is_sorted(seen.begin(), seen.end()));
  CHECK(world.ledger().list_tasks("a", TaskState::kDead, {}, "", 4).tasks.empty());
  CHECK(world.ledger().list_tasks("nope", TaskState::kReady, {}, "", 4).tasks.empty());
  CHECK(world.ledger().list_tasks("a", TaskState::kReady, {}, "no cursor", 4).tasks.empty());
}

TEST_CASE("a list of queues goes by name from its cursor, within a prefix") {
  LedgerDriver world;
  const TestManager m = world.manager(1);
  for (const char* name : {"mail/b", "mail/a", "other", "mail/c"}) world.create(m, 1, name);
  const QueuePage first = world.ledger().list_queues("mail/", "", 2);
  REQUIRE(first.queues.size() == 2);
  CHECK(first.queues[0].name == "mail/a");
  const QueuePage second = world.ledger().list_queues("mail/", first.next, 2);
  REQUIRE(second.queues.size() == 1);
  CHECK(second.queues[0].name == "mail/c");
  CHECK(second.next.empty());
}

TEST_CASE("live offsets are runs of what is not finished; at or above created_hi all is live") {
  LedgerDriver world;
  const TestManager m = world.manager(1);
  for (int i = 0; i < 4; ++i) world.create(m, 2500);
  world.attach(m, 1);
  world.demand(m, 1, 3);
  const std::vector<Grant> grants = world.grants();
  world.operate(m, 1, LedgerDriver::operation(1, OperationKind::kAck, grants.at(1)));

  const LiveOffsets live = world.ledger().live(m.shard, Offset(1), Offset(20'000));
  CHECK(live.created_hi == Offset(10'001));
  REQUIRE(live.runs.size() == 2);
  CHECK(live.runs[0].first == Offset(1));
  CHECK(live.runs[0].count == 1);
  CHECK(live.runs[1].first == Offset(3));
  CHECK(live.runs[1].count == 9'998);
  CHECK(world.ledger().live(ShardId(9), Offset(1), Offset(5)).created_hi == Offset(1));
}

TEST_CASE("when a task was created stays what it was, whoever comes after it") {
  LedgerDriver world;
  const TestManager m = world.manager(1);
  std::vector<std::int64_t> stored;
  std::vector<CreatedRun> runs;
  for (std::int64_t i = 0; i < 3'000; ++i) {
    CreatedRun run;
    run.count = 1;
    run.queue = "q";
    run.stored = WallTime{1'000'000 + i / 7 * 13};
    stored.push_back(run.stored.ms);
    runs.push_back(run);
    if (runs.size() == 100) world.create(m, std::exchange(runs, {}));
    if (i == 1'500) world.restart();
  }
  world.restart();
  for (std::uint64_t i = 0; i < stored.size(); ++i)
    REQUIRE(world.view(TaskId(m.shard, Offset(i + 1))).created.ms == stored[i]);
}

TEST_CASE("a task is looked up by its id, whatever became of it") {
  LedgerDriver world;
  const TestManager m = world.manager(1);
  world.create(m, 1);
  CHECK(world.ledger().find(TaskId(m.shard, Offset(1))).value().queue == "q");
  CHECK(world.ledger().find(TaskId(m.shard, Offset(2))).status().code() == ErrorCode::kUnavailable);
  CHECK(world.ledger().find(TaskId(ShardId(7), Offset(2))).status().code() == ErrorCode::kNotFound);
  CHECK(world.ledger().find(TaskId(7)).status().code() == ErrorCode::kInvalidArgument);
}

TEST_CASE("a task has the duration of its current attempt, and from level 6 that of its last") {
  const Rules rules = GENERATE(Rules::k5, Rules::k6);
  LedgerDriver world(rules);
  world.lead(1, Millis(1), world.wall());
  const TestManager m = world.manager(1);
  const TaskId task = world.add(m);
  const auto duration = [&] { return world.view(task).duration.value_or(Millis(-1)).count(); };
  CHECK(duration() == -1);
  world.attach(m, 1);
  world.demand(m, 1, 1);
  Grant claim = world.grants().at(0);
  world.wait(Millis(700));
  world.tick(Millis(0));
  CHECK(duration() == 700);
  CHECK(world.view(task).after(Millis(50)).duration == Millis(750));

  Operation release = LedgerDriver::operation(1, OperationKind::kRelease, claim);
  release.started = true;
  world.operate(m, 1, release);
  CHECK(duration() == (rules == Rules::k6 ? 700 : -1));
  world.demand(m, 1, 2);
  claim = world.grants().at(0);
  CHECK(duration() == 0);

  world.wait(Millis(44));  // less than a tick
  Operation ack = LedgerDriver::operation(2, OperationKind::kAck, claim);
  ack.result = {m.shard, Lsn(9), 1};
  world.operate(m, 1, ack);
  world.pass(Millis(3000));
  world.restart();
  REQUIRE(world.view(task).queue == "q");
  CHECK(world.view(task).after(Millis(50)).duration.value_or(Millis(-1)).count() ==
        (rules == Rules::k6 ? 44 : -1));
}

TEST_CASE("a consumer has left if it closes without a line or a claim") {
  LedgerDriver world;
  const TestManager m = world.manager(1);
  world.attach(m, 1);
  world.demand(m, 1, 1);
  const auto end_wait = [&] {
    const SessionEndWait end{session_of(1), ConnEpoch(1), LineId(1)};
    REQUIRE(world.tell(m.incarnation, end).ok());
  };
  const auto has_left = [&] {
    return world.ledger().list_consumers("", 9).value().consumers.at(0).has_left;
  };
  bool in_order = false;
  SECTION("it dies while it waits") {}
  SECTION("it dies at its last task") {
    world.create(m, 1);
    end_wait();
  }
  SECTION("it ends in order") {
    end_wait();
    in_order = true;
  }
  CHECK_FALSE(has_left());
  for (int copy = 0; copy < 2; ++copy)
    REQUIRE(world.tell(m.incarnation, SessionClosed{session_of(1), ConnEpoch(1)}).ok());
  world.restart();
  CHECK(has_left() == in_order);
  world.attach(m, 1, 2);
  CHECK_FALSE(has_left());
}

}  // namespace lists_test
