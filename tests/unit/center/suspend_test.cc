// Suspended tasks, their saved steps and their awaited children.
#include "tests/unit/center/flow_world.h"

namespace baton::center::test::suspend_test {
namespace {

using namespace std::chrono_literals;
using enum TaskState;

TEST_CASE_METHOD(FlowWorld, "a suspend saves a checkpoint and sleeps, and uses up no attempt") {
  const Grant first = run();
  CHECK(suspend(first, {.delay = 5s}) == kDelayed);
  CHECK(ledger().totals().claimed == 0);
  CHECK_THAT(why(first.task), Catch::StartsWith("it sleeps for another 5"));
  restart();
  pass(4999ms);
  CHECK(state(first.task) == kDelayed);
  pass(1ms);
  const Grant second = claim(first.task);
  CHECK(second.attempt == 1);
  CHECK(second.checkpoint_token == first.token);
  CHECK(second.has_steps);
}

TEST_CASE_METHOD(FlowWorld, "a suspend that names no wait, or children and more, changes nothing") {
  const Grant grant = run();
  for (const Operation& op : {Operation(), Operation{.children = true, .signal = "go"}})
    CHECK(try_to(OperationKind::kSuspend, grant, op, 8) == ErrorCode::kInvalidArgument);
  CHECK(state(grant.task) == kClaimed);
  CHECK(view(grant.task).checkpoint_bytes == 0);
}

TEST_CASE_METHOD(FlowWorld, "a suspended task keeps its ordering key") {
  const Grant first = run({.order_key = "k"});
  const TaskId next = add(m, {.order_key = "k"});
  CHECK(suspend(first, {.signal = "go"}) == kBlocked);
  CHECK(state(next) == kBlocked);
  CHECK(ledger().find_queue("q").value().queue.suspended == 1);
  signal(first.task, "go");
  ack(claim(first.task));
  CHECK(state(next) == kReady);
}

TEST_CASE_METHOD(
    FlowWorld, "a suspend ends the time to live and the wait timeout, but not the total timeout") {
  const Grant grant = run({.time_to_live = 2s, .wait_timeout = 2s, .total_timeout = 20s});
  suspend(grant, {.delay = 5s});
  pass(19s);
  CHECK(state(grant.task) == kReady);
  pass(1s);
  CHECK(state(grant.task) == kDead);
  CHECK(last_cause() == Cause::kTotalTimeout);
}

TEST_CASE_METHOD(FlowWorld, "a wait that is over at once does not get round the total timeout") {
  const Grant grant = run({.total_timeout = 2s, .soft_total_timeout = true});
  pass(3s);
  CHECK(suspend(grant, {.wants_next = true, .delay = 0s}) == kDead);
}

TEST_CASE_METHOD(FlowWorld, "a task that died asleep sleeps on after a redrive, until run-now") {
  const Grant grant = run();
  suspend(grant, {.delay = 10s});
  act(TaskAction::kKill, grant.task);
  pass(4s);
  restart();
  CHECK(act(TaskAction::kRedrive, grant.task).state == kDelayed);
  CHECK(view(grant.task).ready_in == 6s);
  CHECK(act(TaskAction::kRunNow, grant.task).state == kReady);
}

TEST_CASE_METHOD(FlowWorld,
                 "a late save with an older number is ignored, and each claim counts anew") {
  const Grant first = run();
  save(first, {.save_number = 2}, 20);
  restart();
  save(first, {.save_number = 1}, 10);
  save(first, {.save_number = 2}, 10);
  CHECK(view(first.task).checkpoint_bytes == 20);
  nack(first);
  save(claim(first.task), {.save_number = 1}, 30);
  CHECK(view(first.task).checkpoint_bytes == 30);
}

TEST_CASE_METHOD(FlowWorld, "only a save with the flag step resets failures and expiries") {
  const bool step = GENERATE(true, false);
  const TaskId task = add(m, {.max_attempts = 2});
  nack(claim(task));
  claim(task);
  pass(32s);
  const Grant third = claim(task);
  save(third, {.step = step});
  CHECK(view(task).expiries == (step ? 0 : 1));
  nack(third);
  CHECK(state(task) == (step ? kReady : kDead));
}

TEST_CASE_METHOD(FlowWorld,
                 "a task whose steps are lost is dead, and only a redrive starts it over") {
  const TestManager other = manager(2);
  saves_at = other.shard;
  const Grant first = run();
  suspend(first, {.delay = 0s});
  stop(other);
  REQUIRE(tell({}, Remove{other.name}).ok());
  const auto reason = GENERATE(GiveBackReason::kStepsLost, GiveBackReason::kUnreachable);
  REQUIRE(tell(m.incarnation, GiveBack{first.task, claim(first.task).token, reason}).ok());
  CHECK(state(first.task) == kDead);
  CHECK_THAT(why(first.task), Catch::Contains("its checkpoint is lost"));
  act(TaskAction::kRedrive, first.task);
  CHECK_FALSE(claim(first.task).checkpoint);
}

TEST_CASE_METHOD(FlowWorld, "steps stay readable as long as the finished task is kept") {
  const Grant grant = run();
  save(grant, {.step = true});
  const auto verdict = [&] {
    return ledger().settle(grant.task, grant.token, RecordKind::kCheckpoint, m.shard, Lsn(1));
  };
  ack(grant, 5);
  CHECK(verdict() == SettleVerdict::kKeep);
  REQUIRE(set({.keep_count = 0}).ok());
  CHECK(verdict() == SettleVerdict::kDrop);
}

TEST_CASE_METHOD(FlowWorld,
                 "a suspend bears the children, and the last one's end wakes the parent") {
  const Grant parent = run();
  const TaskId good = await_child(parent);
  const TaskId bad = await_child(parent);
  CHECK(state(good) == kPending);
  CHECK(suspend(parent, {.children = true}) == kBlocked);
  CHECK_THAT(why(parent.task), Catch::EndsWith("it waits for 2 children"));
  ack(claim(good));
  restart();
  CHECK(state(parent.task) == kBlocked);
  act(GENERATE(TaskAction::kKill, TaskAction::kCancel), bad);
  ack(claim(parent.task));
  CHECK(state(parent.task) == kDone);  // An awaited child's failure is the handler's business.
}

TEST_CASE_METHOD(FlowWorld,
                 "an awaited child is kept until its parent has saved a step or has ended") {
  REQUIRE(set({.keep = KeepFinished::kNone}).ok());
  const Grant first = run();
  const TaskId child = await_child(first);
  suspend(first, {.children = true});
  ack(claim(child), 5);
  const Grant second = claim(first.task);
  save(second, {});
  restart();
  CHECK(view(child).result.bytes == 5);
  SECTION("a step") { save(second, {.step = true}); }
  SECTION("its end") { ack(second); }
  CHECK_FALSE(is_kept(child));
}

TEST_CASE_METHOD(FlowWorld,
                 "a step keeps a child that ended during its own claim, perhaps unseen") {
  const Grant first = run();
  const TaskId child = await_child(first);
  suspend(first, {.delay = 0s});
  const Grant second = claim(first.task);
  ack(claim(child));
  CHECK(suspend(second, {.step = true, .children = true}) == kReady);
  CHECK(is_kept(child));
}

TEST_CASE_METHOD(FlowWorld,
                 "more kept children than one entry may touch are let go over a restart") {
  const Grant parent = run();
  CreatedRun children;
  children.count = 1000;
  children.queue = "children";
  children.waits = children.only_waits = true;
  children.content_hash.assign(children.count, 7);
  children.options = {.parent = parent.task, .parent_token = parent.token, .awaited = true};
  for (int round = 0; round < 5; ++round) {
    create(m, {children});
    send({}, Purge{"children"});
    settle();
  }
  CHECK_THAT(tell({}, RemoveQueue{"children"}).message(), Catch::EndsWith("5000 awaited results"));
  ack(parent);
  REQUIRE(ledger().wants_continue());
  restart();
  settle();
  CHECK(tell({}, RemoveQueue{"children"}).ok());
}

TEST_CASE_METHOD(FlowWorld, "an awaited child is refused in its parent's series") {
  const std::string key = GENERATE("k", "");
  REQUIRE(set({.ordered = key.empty()}).ok());
  const Grant parent = run({.order_key = key});
  CHECK_FALSE(await_child(parent, {.order_key = key}));
  CHECK(last_winner().code == ErrorCode::kInvalidArgument);
  CHECK(await_child(parent, {.order_key = "other"}));
  CHECK(await_child(parent, {.order_key = key}, "other"));
}

TEST_CASE_METHOD(FlowWorld, "a plain save keeps a task's steps protected") {
  const Grant grant = run();
  save(grant, {.step = true});
  save(grant, {});
  CHECK(view(grant.task).has_steps);
}

TEST_CASE_METHOD(FlowWorld, "suspended tasks do not hold up a subscription") {
  REQUIRE(tell({}, WriteCatalog{{{"s", 0, ""}}}).ok());
  const Grant timed = run();
  suspend(timed, {.delay = 1h, .signal = "go"});
  suspend(run(), {.signal = "go"});
  CHECK(ledger().position_of("s", "q").unfinished == 0);
  restart();
  signal(timed.task, "go");
  CHECK(ledger().position_of("s", "q").unfinished == 1);
}

}  // namespace
}  // namespace baton::center::test::suspend_test
