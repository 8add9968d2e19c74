// A task that waits says what it waits for. Waits behind a large job are in large_jobs_test.cc.
#include "tests/unit/center/flow_world.h"

namespace baton::center::test::explain_test {
namespace {

using namespace std::chrono_literals;
using Catch::Contains;
using Catch::EndsWith;

TEST_CASE_METHOD(FlowWorld, "a ready task tells missing consumers from busy and idle ones") {
  const TaskId other = add(m, {}, "other");
  CHECK_THAT(why(other), EndsWith("none of its tasks is claimed"));

  const Grant running = run();
  const TaskId next = add(m);
  CHECK_THAT(why(next), EndsWith("1 claim is being worked on"));

  ack(running);
  CHECK_THAT(why(next),
             Contains("none of its tasks is claimed; 1 consumer is connected, but busy or paused"));
}

TEST_CASE_METHOD(FlowWorld, "a postponed task points to its consumer") {
  const Grant grant = run();
  REQUIRE(try_to(OperationKind::kPostpone, grant, {.delay = 5s}, 0) == ErrorCode::kOk);
  CHECK(why(grant.task) ==
        "it is postponed for another 5.0 s by its consumer, whose log "
        "may say why; run-now ends the wait");
}

TEST_CASE_METHOD(FlowWorld, "a task of an ordered queue does not name the empty key") {
  REQUIRE(set({.ordered = true}).ok());
  const TaskId first = add(m);
  CHECK(why(add(m)) ==
        "task " + to_string(first) + ", which is ready, is before it in the ordered queue");
}

TEST_CASE_METHOD(FlowWorld, "a suspended task names what would wake it") {
  const Grant waiting = run();
  suspend(waiting, {.delay = 30s, .signal = "paid"});
  CHECK_THAT(why(waiting.task), Contains("waits for the signal 'paid' for up to another 30.0 s"));

  const Grant parent = run();
  await_child(parent, {.with_completion = true}, "other");
  suspend(parent, {.children = true});
  CHECK(why(parent.task) == "it goes on when its children have ended; it waits for 1 child");
}

TEST_CASE_METHOD(FlowWorld, "a task names a dependency that its manager has not reported") {
  const TaskId unreported(manager(2).shard, Offset(5));
  CHECK_THAT(why(add(m, {.after = {unreported}})), EndsWith("which the ledger does not know yet"));
}

}  // namespace
}  // namespace baton::center::test::explain_test
