// Signals: whom they wake, how long they are kept, and their limits.
#include "tests/unit/center/flow_world.h"

namespace baton::center::test::signals_test {
namespace {

using namespace std::chrono_literals;
using enum TaskState;

TEST_CASE_METHOD(FlowWorld, "only the signal that a task waits for wakes it") {
  const Grant grant = run();
  CHECK(suspend(grant, {.signal = "go"}) == kBlocked);
  CHECK(why(grant.task) == "it waits for the signal 'go', without a timeout");
  signal(grant.task, "other");
  CHECK(last_cause() == Cause::kSignal);
  restart();
  CHECK(state(grant.task) == kBlocked);
  signal(grant.task, "go");
  CHECK(last_cause() == Cause::kSignalled);
  CHECK(state(grant.task) == kReady);
}

TEST_CASE_METHOD(FlowWorld, "a wait for a signal or a time ends with the first of them") {
  const Grant grant = run();
  CHECK(suspend(grant, {.delay = 5s, .signal = "go"}) == kDelayed);
  CHECK_THAT(why(grant.task),
             Catch::StartsWith("it waits for the signal 'go' for up to another 5"));
  SECTION("the signal") { signal(grant.task, "go"); }
  SECTION("the time") { pass(5s); }
  suspend(claim(grant.task), {.signal = "next"});
  pass(5s);
  signal(grant.task, "go");
  CHECK(state(grant.task) == kBlocked);  // The second does not end the next wait.
}

TEST_CASE_METHOD(FlowWorld, "the first signal of a name wins, and each claim carries all") {
  const TaskId task = add(m);
  signal(task, "b", "1");
  signal(task, "a", "2");
  CHECK(signal(task, "b", "3") == ErrorCode::kOk);
  CHECK(effects().transitions.empty());
  for (int i = 0; i < 2; ++i) {
    const Grant grant = claim(task);
    CHECK(grant.signals == std::vector<Signal>{{"a", "2"}, {"b", "1"}});
    nack(grant);
    restart();
  }
}

TEST_CASE_METHOD(FlowWorld,
                 "a signal is not lost before the wait, while the task runs or while it is dead") {
  const TaskId task = add(m);
  signal(task, "early");
  CHECK(suspend(claim(task), {.signal = "early"}) == kReady);

  const Grant running = claim(task);
  signal(task, "meanwhile");
  CHECK(suspend(running, {.signal = "meanwhile"}) == kReady);

  suspend(claim(task), {.signal = "late"});
  act(TaskAction::kKill, task);
  signal(task, "late");
  CHECK(state(task) == kDead);
  CHECK(act(TaskAction::kRedrive, task).state == kReady);
}

TEST_CASE_METHOD(FlowWorld, "a signal to a task that never runs again is a conflict") {
  const Grant grant = run();
  SECTION("done and forgotten") { ack(grant); }
  SECTION("done and kept") { ack(grant, 5); }
  SECTION("cancelled") { act(TaskAction::kCancel, grant.task); }
  SECTION("acked, with an open child") {
    await_child(grant);
    ack(grant);
  }
  CHECK(signal(grant.task, "go") == ErrorCode::kConflict);
}

TEST_CASE_METHOD(FlowWorld, "a task keeps 32 signals of 1 KiB each, until it ends") {
  const TaskId task = add(m);
  CHECK(signal(task, "large", std::string(1025, '1')) == ErrorCode::kTooLarge);
  for (int i = 0; i < 32; ++i)
    CHECK(signal(task, std::to_string(i), std::string(1024, '1')) == ErrorCode::kOk);
  CHECK(signal(task, "32") == ErrorCode::kTooLarge);
  CHECK(signal(task, "31") == ErrorCode::kOk);
  ack(claim(task));
  CHECK(ledger().shared_use().signal_bytes == 0);
}

TEST_CASE_METHOD(FlowWorld,
                 "the cluster keeps 256 MiB of signals, and has room again when a task ends") {
  ActOn command{TaskAction::kSignal, {}, ""};
  command.signal = {std::string(200, 'n'), std::string(1024, '1')};
  for (int round = 0; round < 203; ++round) {
    const TaskId first(m.shard, created_hi_of(m.shard));
    create(m, 1000);
    command.tasks.clear();
    for (std::uint64_t i = 0; i < 1000; ++i) command.tasks.emplace_back(first.value() + i);
    send({}, command);
  }
  const auto& [name, value] = command.signal;
  CHECK((std::size_t{256} << 20) - ledger().shared_use().signal_bytes < 1324);
  CHECK(signal(command.tasks.back(), name, value) == ErrorCode::kRetryLater);
  act(TaskAction::kCancel, command.tasks.front());
  CHECK(signal(command.tasks.back(), name, value) == ErrorCode::kOk);
}

}  // namespace
}  // namespace baton::center::test::signals_test
