// The list of tasks over all queues, newest first, and the age of the oldest.
#include "tests/support/catch.h"
#include "tests/unit/center/ledger_driver.h"

namespace newest_test {

using namespace baton;
using namespace baton::center;
using namespace baton::center::test;
using namespace std::chrono_literals;

namespace {

using Ids = std::vector<TaskId>;

struct Listed : LedgerDriver {
  TaskId store(const TestManager& at, std::int64_t when, TaskOptions options = {},
               const std::string& queue = "q") {
    const TaskId task(at.shard, created_hi_of(at.shard));
    CreatedRun run;
    run.count = 1;
    run.queue = queue;
    run.stored = WallTime{when};
    run.options = std::move(options);
    REQUIRE(create(at, {run}).status.ok());
    return task;
  }
  // Returns the next page, and starts over after the last.
  Ids page(std::size_t limit = 100, const std::string& queue = "") {
    const TaskPage found =
        ledger().list_newest(queue, TaskState::kNone, filter, cursor, limit).value();
    cursor = found.next;
    Ids ids;
    for (const TaskView& task : found.tasks) ids.push_back(task.task);
    return ids;
  }

  TestManager m = manager(1);
  TestManager n = manager(2);
  TaskFilter filter;
  std::string cursor;
};

}  // namespace

TEST_CASE("pages go from new to old over queues and shards, whatever happens between them") {
  Listed w;
  const TaskId a = w.store(w.m, 10);
  w.store(w.m, 30, {}, "gone");
  const TaskId d = w.store(w.m, 50, {}, "other");
  const TaskId b = w.store(w.n, 20);
  const TaskId c = w.store(w.n, 40);
  CHECK(w.page(100, "q") == Ids{c, b, a});
  CHECK(w.page(100, "nobody").empty());

  CHECK(w.page(2) == Ids{d, c});
  w.store(w.n, 15);  // the clock was set back
  w.store(w.manager(3), 60);
  w.send(Incarnation(), Purge{"gone"});
  w.restart();
  CHECK(w.page(2) == Ids{b, a});
  CHECK(w.cursor.empty());

  const std::string id = to_string(a);
  for (const std::string& wrong : std::vector<std::string>{
           "x", "0", "-", id + "-", id + "x", id + "-" + id, to_string(TaskId(a.value() + 9))}) {
    CHECK(w.ledger().list_newest("", TaskState::kNone, {}, wrong, 1).status().code() ==
          ErrorCode::kInvalidArgument);
  }
}

TEST_CASE("each filter of the newest tasks returns only matching tasks") {
  Listed w;
  const TaskId running = w.store(w.m, 10, {.type = "mail", .name = "welcome Ann"});
  const TaskId claimed = w.store(w.m, 20, {.type = "mailing"});
  const TaskId delayed = w.store(w.m, 30, {.delay = 1h, .name = "remind Ann"});
  w.attach(w.m, 1);
  w.demand(w.m, 1, 2);
  const Grant grant = w.grants().at(0);
  w.operate(w.m, 1, Listed::operation(1, OperationKind::kRenew, grant));
  const TaskId child = w.add(w.n, {.parent = running, .parent_token = grant.token});
  REQUIRE(w.act(TaskAction::kCancel, child).status.ok());
  const auto found = [&] {
    const Ids ids = w.page();
    w.filter = {};
    return ids;
  };

  w.filter.type = "mail";
  CHECK(found() == Ids{running});
  w.filter.name_has = "Ann";
  CHECK(found() == Ids{delayed, running});
  w.filter.created_after = WallTime{10};
  w.filter.created_before = WallTime{30};
  CHECK(found() == Ids{claimed});
  w.filter.parent = running;
  CHECK(found() == Ids{child});
  w.filter.states = {TaskState::kClaimed, TaskState::kDelayed};
  w.filter.started = false;
  CHECK(found() == Ids{delayed, claimed});
}

TEST_CASE("one page passes a hundred million finished tasks and a million of another queue") {
  Listed w;
  const TaskId old = w.store(w.m, 1);
  CreatedRun finished;
  finished.count = 4096;
  finished.queue = "q";
  finished.is_void = true;
  for (int i = 0; i < 25'000; ++i) w.create(w.m, {finished});
  for (int i = 0; i < 250; ++i) w.create(w.m, 4096, "other");
  CHECK(w.page(100, "q") == Ids{old});
  CHECK(w.cursor.empty());
}

TEST_CASE("one page by consumer, priority or retry passes a million tasks that do not fit") {
  Listed w;
  const TaskId urgent = w.add(w.m, {.priority = 9}, "other");
  w.attach(w.m, 1);
  w.demand(w.m, 1, 1, "other");
  const Grant claim = w.grants().at(0);
  w.add(w.m, {.not_before = WallTime{w.wall().ms + 60'000}}, "other");  // delayed, but never tried
  for (int i = 0; i < 250; ++i) w.create(w.m, 4000);
  SECTION("consumer") {
    w.filter.consumer = "tes";
    CHECK(w.page().empty());
    w.filter.consumer = "test";
  }
  SECTION("priority") { w.filter.priority = 9; }
  SECTION("retry") {
    w.filter.retrying = true;
    CHECK(w.page().empty());
    w.operate(w.m, 1, Listed::operation(1, OperationKind::kNack, claim));
    CHECK(w.view(urgent).retrying);
  }
  CHECK(w.page() == Ids{urgent});
  CHECK(w.cursor.empty());
}

TEST_CASE("a search that must look at every task ends its page early, and goes on") {
  Listed w;
  const TaskId old = w.store(w.m, 1, {.name = "needle"});
  for (int i = 0; i < 70; ++i) w.create(w.m, 4096);
  const TaskId young = w.store(w.n, 100, {.name = "needle"});
  w.filter.name_has = "needle";
  CHECK(w.page() == Ids{young});
  CHECK(w.page() == Ids{old});
  CHECK(w.cursor.empty());
}

TEST_CASE("a queue knows the age of its oldest ready task, of any shard and fairness key") {
  Listed w;
  const auto age = [&] { return w.ledger().find_queue("q").value().queue.oldest_ready_after(5ms); };
  w.store(w.m, w.wall().ms - 900, {.delay = 1h});
  CHECK(age() == 0ms);
  w.store(w.m, w.wall().ms - 100);
  const TaskId oldest = w.store(w.n, w.wall().ms - 300, {.fair_key = "f"});
  CHECK(age() == 305ms);
  REQUIRE(w.act(TaskAction::kCancel, oldest).status.ok());
  CHECK(age() == 105ms);
}

TEST_CASE("a list of children visits no other task, in either order") {
  Listed w;
  const TaskId parent = w.add(w.m);
  w.attach(w.m, 1);
  w.demand(w.m, 1, 1);
  const TaskOptions child{.parent = parent, .parent_token = w.grants().at(0).token};
  const TaskId first = w.add(w.m, child);
  const TaskId elsewhere = w.add(w.m, child, "other");
  w.create(w.m, 4000);
  const TaskId second = w.add(w.m, child);
  const TaskId third = w.add(w.n, child);
  if (GENERATE(false, true)) w.restart();
  w.filter.parent = parent;

  CHECK(w.page(100, "q") == Ids{third, second, first});
  CHECK(w.page(100, "other") == Ids{elsewhere});
  const TaskPage oldest = w.ledger().list_tasks("q", TaskState::kReady, w.filter, "", 100);
  REQUIRE(oldest.tasks.size() == 3);
  CHECK(oldest.tasks[1].task == second);
  CHECK(oldest.steps < 10);
  w.filter.parent = first;
  CHECK(w.ledger().list_newest("", TaskState::kNone, w.filter, "", 100).value().steps == 0);
}

}  // namespace newest_test
