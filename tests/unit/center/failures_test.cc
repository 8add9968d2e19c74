// What the ledger tells of failures: fingerprints, the time of a death, and the failed steps of workflows.
#include <string>

#include "tests/unit/center/flow_world.h"

namespace baton::center::test::failures_test {
namespace {

using namespace std::chrono_literals;
using enum OperationKind;

struct World : FlowWorld {
  using FlowWorld::FlowWorld;

  void fail(const Grant& grant, Operation nack) {
    if (!nack.dead) nack.delay = 0ms;
    REQUIRE(try_to(kNack, grant, nack, 0) == ErrorCode::kOk);
    settle();
    tick(1ms);
  }
  TaskId die() {
    const TaskId task = add(m);
    REQUIRE(act(TaskAction::kKill, task).status.ok());
    return task;
  }
  std::string told(TaskId task) { return view(task).reason + "/" + view(task).fingerprint; }

  // Checks that the last entry has one failure, which belongs to the task's transition with this cause.
  void check_step_failure(TaskId task, Cause cause) {
    REQUIRE(effects().failures.size() == 1);
    const FailedAttempt& failure = effects().failures[0];
    CHECK(failure.reason == "declined");
    CHECK_FALSE(failure.timed_out);
    CHECK(effects().transitions.at(failure.transition).first == task);
    CHECK(effects().transitions.at(failure.transition).cause == cause);
  }
};

Operation failed_step(std::uint64_t number, const std::string& reason = "declined") {
  return {.delay = 5s,
          .save_number = number,
          .workflow = WorkflowOptions{.keep = 0, .step_failure = reason}};
}

TEST_CASE_METHOD(World, "a fingerprint stays for as long as the reason that came with it") {
  REQUIRE(set({.max_attempts = 10}).ok());
  const Grant first = run();
  const TaskId task = first.task;
  fail(first, {.reason = "no row 7", .fingerprint = "KeyError"});
  restart();
  CHECK(told(task) == "no row 7/KeyError");
  fail(claim(task), {.fingerprint = "without a reason"});
  CHECK(told(task) == "no row 7/KeyError");
  fail(claim(task), {.reason = "503", .fingerprint = "HttpError"});
  CHECK(told(task) == "503/HttpError");

  SECTION("another nack") {
    fail(claim(task), {.reason = "503"});
    CHECK(told(task) == "503/");
  }
  SECTION("an operator") {
    act(TaskAction::kKill, task, "hopeless");
    CHECK(told(task) == "hopeless/");
  }
  SECTION("a time limit") {
    REQUIRE(try_to(kTimeOut, claim(task), {.time_limit = 1s}, 0) == ErrorCode::kOk);
    CHECK(view(task).reason != "503");
    CHECK(view(task).fingerprint.empty());
  }
  SECTION("a step") {
    save(claim(task), {.step = true});
    CHECK(told(task) == "/");
  }
}

TEST_CASE_METHOD(World, "a task that dies of a nack has its fingerprint until it is redriven") {
  const bool at_once = GENERATE(false, true);
  REQUIRE(set({.max_attempts = at_once ? 5U : 1U}).ok());
  const Grant grant = run();
  fail(grant, {.reason = "no row 7", .dead = at_once, .fingerprint = "KeyError"});
  restart();
  CHECK(state(grant.task) == TaskState::kDead);
  CHECK(told(grant.task) == "no row 7/KeyError");
  act(TaskAction::kRedrive, grant.task);
  CHECK(told(grant.task) == "/");
}

TEST_CASE_METHOD(World, "a task that is held after a nack has its fingerprint") {
  REQUIRE(set({.on_uncertain = OnUncertain::kHold}).ok());
  const Grant grant = run();
  fail(grant, {.reason = "crashed", .cut_off = true, .fingerprint = "Crash"});
  CHECK(state(grant.task) == TaskState::kHeld);
  CHECK(told(grant.task) == "crashed/Crash");
}

TEST_CASE("reasons and fingerprints count as memory, also after a snapshot") {
  World brief;
  World wordy;
  const TaskId task(brief.m.shard, Offset(1));
  brief.fail(brief.run(), {.reason = "r", .dead = true});
  wordy.fail(wordy.run(),
             {.reason = std::string(101, 'r'), .dead = true, .fingerprint = std::string(200, 'f')});
  const auto more = [&] {
    return wordy.ledger().totals().memory_bytes - brief.ledger().totals().memory_bytes;
  };
  const std::size_t bytes = more();
  CHECK((bytes >= 300 && bytes < 400));
  for (World* world : {&brief, &wordy}) world->restart();
  CHECK(more() == bytes);
  for (World* world : {&brief, &wordy}) world->act(TaskAction::kRedrive, task);
  CHECK(more() == 0);
}

TEST_CASE("a task that died below level 8 has neither a fingerprint nor a death stamp") {
  World world(Rules::k7);
  const Grant grant = world.run();
  world.fail(grant, {.reason = "no row 7", .dead = true, .fingerprint = "KeyError"});
  world.upgrade();
  world.pass(2s);
  CHECK(world.told(grant.task) == "no row 7/");
  CHECK(world.view(grant.task).death_stamp == 0);
  CHECK(world.view(grant.task).after(1s).dead_for == 0s);
  CHECK(world.view(world.die()).death_stamp > 0);
}

TEST_CASE_METHOD(World, "death stamps follow the order of deaths, through snapshots and outages") {
  lead(1, 100s, wall());
  const TaskId first = die();
  const std::uint64_t stamp = view(first).death_stamp;
  CHECK(stamp > 0);
  wait(2s);
  restart();
  lead(2, 5s, WallTime{wall().ms + 60'000});
  wait(3s);
  const TaskId second = die();
  CHECK(view(first).death_stamp == stamp);
  CHECK(view(second).death_stamp > stamp);
  CHECK(view(first).dead_for == 3s);  // No entry tells of the other time.
  CHECK(view(first).after(4s).dead_for == 7s);

  act(TaskAction::kRedrive, first);
  CHECK(view(first).death_stamp == 0);
  wait(1ms);
  act(TaskAction::kKill, first);
  CHECK(view(first).death_stamp > view(second).death_stamp);
  CHECK(view(first).dead_for == 0s);
}

TEST_CASE_METHOD(World, "a failed step is reported once, with the transition of its save") {
  const Grant grant = run();
  save(grant, failed_step(1));
  check_step_failure(grant.task, Cause::kSaved);
  --seq;
  save(grant, failed_step(1));
  CHECK(effects().failures.empty());
  save(grant, failed_step(1));  // A door repeats it as a new operation.
  CHECK(effects().failures.empty());
  suspend(grant, failed_step(1));
  CHECK(effects().failures.empty());
}

TEST_CASE_METHOD(World, "a failed step is reported once, with the transition of its suspend") {
  const Grant grant = run();
  suspend(grant, failed_step(1));
  check_step_failure(grant.task, Cause::kSuspended);
  CHECK(try_to(kSuspend, grant, failed_step(1), 8) == ErrorCode::kClaimSuperseded);
  CHECK(effects().failures.empty());
}

TEST_CASE_METHOD(World, "an ack that makes its task run again reports no failed step") {
  const Grant grant = run();
  REQUIRE(message(grant.task, {"item", "7", "a", true}) == ErrorCode::kOk);
  const WorkflowOptions options{.news = 0, .step_failure = "declined"};
  REQUIRE(try_to(kAck, grant, {.workflow = options}, 0) == ErrorCode::kOk);
  CHECK(state(grant.task) == TaskState::kReady);
  CHECK(effects().failures.empty());
}

TEST_CASE("a failed step changes no decision") {
  const auto hash_after = [](const std::string& reason) {
    World world;
    REQUIRE(world.set({.max_attempts = 1}).ok());
    const Grant grant = world.run();
    world.save(grant, failed_step(1, reason));
    CHECK(world.suspend(grant, failed_step(2, reason)) == TaskState::kDelayed);
    CHECK(world.view(grant.task).failures == 0);
    CHECK(world.told(grant.task) == "/");
    return world.ledger().state_hash();
  };
  CHECK(hash_after("declined") == hash_after(""));
}

}  // namespace
}  // namespace baton::center::test::failures_test
