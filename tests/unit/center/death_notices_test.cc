// Which dead tasks the ledger keeps a notice of, and for how long.
#include "tests/unit/center/flow_world.h"

namespace baton::center::test::death_notices_test {
namespace {

using namespace std::chrono_literals;
using Tasks = std::vector<TaskId>;

struct NoticeWorld : FlowWorld {
  using FlowWorld::FlowWorld;

  Tasks notices() { return ledger().death_notices("q", {}, 100); }
  TaskId add_killed(TestManager& at) {
    const TaskId task = add(at);
    REQUIRE(act(TaskAction::kKill, task).status.ok());
    return task;
  }
};

TEST_CASE_METHOD(NoticeWorld, "a task that dies of a nack has no notice, but its dependent has") {
  const Grant first = run({.max_attempts = 1});
  const TaskId second = add(m, {.after = {first.task}});
  nack(first);
  CHECK(state(first.task) == TaskState::kDead);
  CHECK(notices() == Tasks{second});
}

TEST_CASE_METHOD(NoticeWorld, "an expiry and a timeout leave notices that outlive a restart") {
  const TaskId cut_off = run({.max_total_attempts = 1}).task;
  const TaskId late = add(m, {.total_timeout = 10s});
  pass(2min);
  restart();
  CHECK(notices() == Tasks{cut_off, late});
  CHECK(ledger().death_notices("q", {}, 1) == Tasks{cut_off});
  CHECK(ledger().death_notices("other", {}, 1).empty());
}

TEST_CASE_METHOD(NoticeWorld, "a notice ends when it is confirmed, or when its task is not dead") {
  const Tasks dead{add_killed(m), add_killed(m), add_killed(m)};
  CHECK(tell(m.incarnation, EndDeathNotice{dead[0]}).code() == ErrorCode::kDenied);
  REQUIRE(tell({}, EndDeathNotice{TaskId(m.shard, Offset(99))}).ok());
  CHECK(notices() == dead);
  REQUIRE(tell({}, EndDeathNotice{dead[0]}).ok());
  act(TaskAction::kRedrive, dead[1]);
  act(TaskAction::kDiscard, dead[2]);
  CHECK(notices().empty());
  act(TaskAction::kKill, dead[1]);
  CHECK(notices() == Tasks{dead[1]});
}

TEST_CASE_METHOD(NoticeWorld, "a notice waits for its shard, and holds up no other") {
  TestManager other = manager(2);
  const Tasks dead{add_killed(m), add_killed(other)};
  stop(m);
  CHECK(notices() == Tasks{dead[1]});
  start(m, 2);
  CHECK(notices() == dead);
}

TEST_CASE_METHOD(NoticeWorld, "the notices of other types hide none of those that are asked for") {
  Tasks dead;
  for (const char* type : {"theirs", "", "theirs", "mine", "also mine"})
    act(TaskAction::kKill, dead.emplace_back(add(m, {.type = type})));
  restart();
  CHECK(ledger().death_notices("q", {"mine", "unused"}, 1) == Tasks{dead[3]});
  CHECK(ledger().death_notices("q", {"mine", "also mine"}, 9).size() == 2);
  CHECK(notices().size() == dead.size());
}

TEST_CASE("a task that has died below level 8 has no notice") {
  NoticeWorld world(Rules::k7);
  world.add_killed(world.m);
  world.upgrade();
  world.tick(1ms);
  CHECK(world.notices().empty());
}

}  // namespace
}  // namespace baton::center::test::death_notices_test
