// Operators' actions, checkpoints and progress, and explain.
#include "tests/support/catch.h"
#include "tests/unit/center/ledger_driver.h"

namespace act_test {

using namespace baton;
using namespace baton::center;
using namespace baton::center::test;
using namespace std::chrono_literals;

namespace {

struct World {
  World() {
    m = world.manager(1);
    world.attach(m, 1);
  }
  Grant claim(std::uint64_t total) {
    world.demand(m, 1, total);
    REQUIRE(world.grants().size() == 1);
    return world.grants()[0];
  }
  ErrorCode act(TaskAction action, TaskId task) { return world.act(action, task).status.code(); }
  ExplainCode why(TaskId task) { return world.ledger().explain(task).value().because; }

  LedgerDriver world;
  TestManager m;
};

}  // namespace

TEST_CASE("a waiting task is cancelled at once, by whoever asks, and stays so") {
  World w;
  const TaskId task = w.world.add(w.m);
  const ActedItem item = w.world.act(TaskAction::kCancel, task, "not needed");
  CHECK(item.status.ok());
  CHECK(item.state == TaskState::kCancelled);
  CHECK(w.world.view(task).reason == "not needed");
  CHECK(w.act(TaskAction::kCancel, task) == ErrorCode::kOk);
  w.world.restart();
  w.world.demand(w.m, 1, 1);
  CHECK(w.world.grants().empty());
  CHECK(w.act(TaskAction::kRedrive, task) == ErrorCode::kConflict);
}

TEST_CASE("a backoff counts as retrying and a delay does not, at every level and from a snapshot") {
  LedgerDriver ledger(GENERATE(Rules::k1, Rules::k5, Rules::k6));
  const TestManager m = ledger.manager(1);
  const auto counts = [&] {
    const QueueView queue = ledger.ledger().find_queue("q").value().queue;
    return std::pair(queue.delayed, queue.retrying);
  };
  using Counts = decltype(counts());
  ledger.add(m, {.not_before = WallTime{ledger.wall().ms + 3'600'000}});
  ledger.create(m, 2);
  ledger.attach(m, 1);
  ledger.demand(m, 1, 2);
  const std::vector<Grant> claims = ledger.grants();
  ledger.operate(m, 1, LedgerDriver::operation(1, OperationKind::kNack, claims.at(0)));
  ledger.operate(m, 1, LedgerDriver::operation(2, OperationKind::kNack, claims.at(1)));
  CHECK(counts() == Counts(3, 2));
  ledger.restart();
  CHECK(counts() == Counts(3, 2));
  ledger.act(TaskAction::kCancel, claims[0].task);
  CHECK(counts() == Counts(2, 1));
  ledger.pass(2s);
  CHECK(counts() == Counts(1, 0));
}

TEST_CASE("run-now ends a delay of each kind for good") {
  World w;
  const TaskOptions options =
      GENERATE(TaskOptions{.delay = 5s}, TaskOptions{.not_before = WallTime{1'015'000}},
               TaskOptions{.delay = 5s, .order_key = "k"});
  const TaskId task = w.world.add(w.m, options);
  CHECK(w.world.act(TaskAction::kRunNow, task).state == TaskState::kReady);
  CHECK(w.world.effects().transitions.at(0).cause == Cause::kRunNow);
  CHECK(w.world.view(task).not_before == WallTime());
  CHECK(w.act(TaskAction::kRunNow, task) == ErrorCode::kConflict);
  w.world.pass(6s);
  w.world.restart();
  CHECK(w.claim(1).task == task);
}

TEST_CASE("run-now ends a backoff, and the task keeps its failure and reason") {
  World w;
  const TaskId task = w.world.add(w.m);
  Operation nack = LedgerDriver::operation(1, OperationKind::kNack, w.claim(1));
  nack.reason = "refused";
  w.world.operate(w.m, 1, nack);
  w.world.demand(w.m, 1, 2);
  CHECK(w.world.act(TaskAction::kRunNow, task, "mended").status.ok());
  CHECK(w.world.grants().size() == 1);
  CHECK(w.world.view(task).failures == 1);
  CHECK(w.world.view(task).reason == "refused");
  CHECK(w.world.ledger().find_queue("q").value().queue.retrying == 0);
}

TEST_CASE("below level 6 run-now does nothing, and no explanation advises it") {
  const Rules rules = GENERATE(Rules::k5, Rules::k6);
  LedgerDriver ledger(rules);
  const TaskId task = ledger.add(ledger.manager(1), {.delay = 1h});
  CHECK(ledger.ledger().explain(task).value().sentence.ends_with("run-now ends the wait") ==
        (rules == Rules::k6));
  CHECK(ledger.act(TaskAction::kRunNow, task).state ==
        (rules == Rules::k6 ? TaskState::kReady : TaskState::kDelayed));
}

TEST_CASE("cancelling a claimed task invalidates its token and notifies its session") {
  World w;
  w.world.add(w.m);
  const Grant grant = w.claim(1);
  REQUIRE(w.act(TaskAction::kCancel, grant.task) == ErrorCode::kOk);
  REQUIRE(w.world.effects().lost.size() == 1);
  CHECK(w.world.effects().lost[0].session == session_of(1));
  CHECK(w.world.effects().lost[0].conn_epoch == ConnEpoch(1));
  CHECK(w.world.effects().lost[0].cause == LostCause::kCancelled);

  CHECK(w.world.operate(w.m, 1, w.world.operation(1, OperationKind::kAck, grant)).code ==
        ErrorCode::kClaimSuperseded);
  const auto heartbeat = w.world.ask<HeartbeatOutcome>(
      w.m.incarnation, SessionHeartbeat{session_of(1), {grant.token}});
  CHECK(heartbeat.lost == std::vector<Token>{grant.token});
  CHECK(w.world.state(grant.task) == TaskState::kCancelled);
}

TEST_CASE("acting on a task that is finished, unknown or not there says so, and changes nothing") {
  World w;
  w.world.add(w.m);
  const Grant grant = w.claim(1);
  w.world.operate(w.m, 1, w.world.operation(1, OperationKind::kAck, grant));
  for (int action = 1; action <= 6; ++action) {
    CHECK(w.act(static_cast<TaskAction>(action), grant.task) == ErrorCode::kConflict);
  }
  CHECK(w.act(TaskAction::kCancel, TaskId(w.m.shard, Offset(99))) == ErrorCode::kUnavailable);
  CHECK(w.act(TaskAction::kCancel, TaskId(ShardId(99), Offset(1))) == ErrorCode::kNotFound);
  CHECK(w.act(TaskAction::kCancel, TaskId(5)) == ErrorCode::kNotFound);
  CHECK(w.world.state(grant.task) == TaskState::kDone);
}

TEST_CASE("a dead task is redriven with its attempts forgotten, or discarded for good") {
  World w;
  REQUIRE(w.world.set({.max_attempts = 1}).ok());
  const TaskId task = w.world.add(w.m);
  const Grant grant = w.claim(1);
  Operation nack = w.world.operation(1, OperationKind::kNack, grant);
  nack.reason = "broken";
  w.world.operate(w.m, 1, nack);
  REQUIRE(w.world.state(task) == TaskState::kDead);
  CHECK(w.why(task) == ExplainCode::kDead);
  w.world.restart();

  SECTION("redriven") {
    REQUIRE(w.act(TaskAction::kRedrive, task) == ErrorCode::kOk);
    CHECK(w.world.state(task) == TaskState::kReady);
    CHECK(w.world.view(task).failures == 0);
    CHECK(w.world.view(task).reason.empty());
    const Grant again = w.claim(2);
    CHECK(again.attempt == 1);
    CHECK(again.token > grant.token);
  }
  SECTION("discarded") {
    REQUIRE(w.act(TaskAction::kDiscard, task) == ErrorCode::kOk);
    CHECK(w.world.view(task).queue.empty());
    CHECK(w.world.ledger().list_queues("q", "", 1).queues.at(0).dead == 0);
    CHECK(w.act(TaskAction::kRedrive, task) == ErrorCode::kConflict);
  }
}

TEST_CASE("a quarantined task is discarded without notifying its dependents again") {
  World w;
  REQUIRE(w.world.set({.keep = KeepFinished::kAll}).ok());
  const TestManager n = w.world.manager(2);
  const TaskId task = w.world.add(n, {.order_key = "o"});
  const TaskId next = w.world.add(w.m, {.order_key = "o"});
  const TaskId after = w.world.add(w.m, {.after = {task}, .on_failed = FailurePolicy::kWait});
  w.world.stop(n);
  REQUIRE(w.world.tell(Incarnation(), Remove{n.name}).ok());
  REQUIRE(w.world.state(task) == TaskState::kQuarantined);
  REQUIRE(w.world.state(next) == TaskState::kReady);
  w.world.restart();

  CHECK(w.act(TaskAction::kRedrive, task) == ErrorCode::kConflict);
  const ActedItem item = w.world.act(TaskAction::kDiscard, task);
  REQUIRE(item.status == Status());
  CHECK(item.state == TaskState::kCancelled);
  CHECK(w.world.view(task).queue.empty());
  const QueueView queue = w.world.ledger().list_queues("q", "", 1).queues.at(0);
  CHECK(queue.quarantined == 0);
  CHECK(queue.cancelled == 1);
  CHECK(queue.bytes == 20);  // the two other tasks
  CHECK(w.world.ledger().live(n.shard, Offset(1), Offset(9)).runs.empty());
  CHECK(w.world.state(after) == TaskState::kBlocked);
  CHECK(w.act(TaskAction::kDiscard, task) == ErrorCode::kConflict);
  w.world.restart();
}

TEST_CASE("tasks of a removed manager that are still being quarantined can be discarded already") {
  World w;
  const TestManager n = w.world.manager(2);
  for (int i = 0; i < 3; ++i) w.world.create(n, 3'000);
  w.world.stop(n);
  REQUIRE(w.world.tell(Incarnation(), Remove{n.name}).ok());
  REQUIRE(w.world.ledger().wants_continue());
  const TaskId last(n.shard, Offset(9'000));
  CHECK(w.act(TaskAction::kCancel, last) == ErrorCode::kConflict);
  CHECK(w.act(TaskAction::kDiscard, last) == ErrorCode::kOk);
  w.world.settle();
  CHECK(w.world.ledger().find_queue("q").value().queue.quarantined == 8'999);
  CHECK(w.world.ledger().find_queue("q").value().queue.cancelled == 1);
}

TEST_CASE("one action has an outcome for each of its tasks") {
  World w;
  const TaskId first = w.world.add(w.m);
  const TaskId second = w.world.add(w.m);
  const auto outcome = w.world.ask<ActOutcome>(
      w.m.incarnation, ActOn{TaskAction::kCancel, {first, TaskId(5), second}, ""});
  REQUIRE(outcome.items.size() == 3);
  CHECK(outcome.items[0].status.ok());
  CHECK(outcome.items[1].status.code() == ErrorCode::kNotFound);
  CHECK(outcome.items[2].state == TaskState::kCancelled);
}

TEST_CASE("a checkpoint is handed to the next attempt, and deleted with its task") {
  World w;
  w.world.add(w.m);
  const Grant grant = w.claim(1);
  CHECK_FALSE(grant.checkpoint);
  Operation save = w.world.operation(1, OperationKind::kSave, grant);
  save.percent = 40;
  save.progress = "page 4 of 10";
  save.checkpoint = true;
  save.result = {w.m.shard, Lsn(77), 5};
  CHECK(w.world.operate(w.m, 1, save).code == ErrorCode::kOk);
  CHECK(w.world.view(grant.task).percent == 40);
  CHECK(w.world.view(grant.task).progress == "page 4 of 10");
  const auto settle = [&](Lsn lsn) {
    return w.world.ledger().settle(grant.task, grant.token, RecordKind::kCheckpoint, w.m.shard,
                                   lsn);
  };
  CHECK(settle(Lsn(77)) == SettleVerdict::kKeep);
  CHECK(settle(Lsn(76)) == SettleVerdict::kOpen);
  w.world.restart();

  w.world.operate(w.m, 1, w.world.operation(2, OperationKind::kRelease, grant));
  const Grant next = w.claim(2);
  CHECK(next.checkpoint.lsn == Lsn(77));
  CHECK(next.checkpoint_token == grant.token);
  CHECK(settle(Lsn(77)) == SettleVerdict::kKeep);
  CHECK(settle(Lsn(76)) == SettleVerdict::kDrop);

  Operation foreign = w.world.operation(3, OperationKind::kSave, grant);
  foreign.checkpoint = true;
  CHECK(w.world.operate(w.m, 1, foreign).code == ErrorCode::kClaimSuperseded);
  w.world.operate(w.m, 1, w.world.operation(4, OperationKind::kAck, next));
  CHECK(settle(Lsn(77)) == SettleVerdict::kDrop);
}

TEST_CASE("a checkpoint is deleted when its task is quarantined") {
  World w;
  w.world.create(w.m, 1);
  const Grant grant = w.claim(1);
  Operation save = w.world.operation(1, OperationKind::kSave, grant);
  save.result = {w.m.shard, Lsn(5), 100};
  save.checkpoint = true;
  REQUIRE(w.world.operate(w.m, 1, save).code == ErrorCode::kOk);
  REQUIRE(w.world.view(grant.task).checkpoint_bytes == 100);
  REQUIRE(
      w.world.tell(w.m.incarnation, Quarantine{w.m.shard, w.m.epoch, {grant.task.offset()}}).ok());
  w.world.operate(w.m, 1, w.world.operation(2, OperationKind::kRelease, grant));
  REQUIRE(w.world.state(grant.task) == TaskState::kQuarantined);
  CHECK(w.world.view(grant.task).checkpoint_bytes == 0);
}

TEST_CASE("explain knows why a task is not running") {
  World w;
  const TaskId task = w.world.add(w.m);
  CHECK(w.why(task) == ExplainCode::kNoConsumer);
  REQUIRE(w.world.set({.paused = true}).ok());
  CHECK(w.why(task) == ExplainCode::kPaused);
  REQUIRE(w.world.set({.paused = false}).ok());
  const Grant grant = w.claim(1);
  CHECK(w.why(task) == ExplainCode::kRunning);
  const TaskId delayed = w.world.add(w.m, {.not_before = WallTime{9'000'000}});
  CHECK(w.why(delayed) == ExplainCode::kDelayed);
  w.world.operate(w.m, 1, w.world.operation(1, OperationKind::kNack, grant));
  CHECK(w.why(task) == ExplainCode::kBackoff);
  w.world.stop(w.m);
  const TestManager n = w.world.manager(2);
  CHECK(w.why(delayed) == ExplainCode::kDelayed);
  w.world.act(TaskAction::kCancel, delayed);
  CHECK(w.why(delayed) == ExplainCode::kFinished);
  CHECK(w.world.ledger().explain(TaskId(w.m.shard, Offset(99))).status().code() ==
        ErrorCode::kUnavailable);
}

TEST_CASE("explain says who waits, and whether any of them could have the task") {
  World w;
  const TestManager n = w.world.manager(2);
  const TestManager other = w.world.manager(3);
  w.world.create(n, 1);
  w.world.create(other, 1, "elsewhere");
  const TaskId task(n.shard, Offset(1));
  w.world.demand(w.m, 1, 1);
  const Grant grant = w.world.grants().at(0);
  REQUIRE(
      w.world.tell(w.m.incarnation, GiveBack{grant.task, grant.token, GiveBackReason::kUnreachable})
          .ok());
  w.world.demand(w.m, 1, 2);
  CHECK(w.why(task) == ExplainCode::kBarred);
  // An expired bar, or one on another shard, is not given as the reason.
  const TaskId one(other.shard, Offset(1));
  CHECK(w.why(one) == ExplainCode::kNoConsumer);
  REQUIRE(w.world
              .tell(w.m.incarnation, LedgerDriver::demand_of(1, 2, "elsewhere", 2, 1, 30s,
                                                             TaskId(w.m.shard, Offset(77))))
              .ok());
  CHECK(w.why(one) == ExplainCode::kNoConsumer);
}

TEST_CASE("explain names tasks that wait for each other") {
  World w;
  // The child runs after x, x waits behind y in a series, and y runs after the parent.
  const TaskId parent = w.world.add(w.m, {}, "parents");
  w.world.demand(w.m, 1, 1, "parents", 1);
  const Grant grant = w.world.grants().at(0);
  const TaskId y = w.world.add(w.m, {.order_key = "k", .after = {parent}});
  const TaskId x = w.world.add(w.m, {.order_key = "k"});
  const TaskId child =
      w.world.add(w.m, {.after = {x}, .parent = parent, .parent_token = grant.token});
  const TaskId aside = w.world.add(w.m, {.after = {child}});
  CHECK(w.why(x) == ExplainCode::kOrderKey);
  w.world.operate(w.m, 1, w.world.operation(1, OperationKind::kAck, grant));
  REQUIRE(w.world.state(parent) == TaskState::kBlocked);
  for (const TaskId task : {x, y, child, aside}) {
    const Explanation said = w.world.ledger().explain(task).value();
    CHECK(said.because == ExplainCode::kDeadlock);
    for (const TaskId one : {x, y, child, parent})
      CHECK(said.sentence.find(to_string(one)) != std::string::npos);
  }
  const auto all_but_parents = [](std::string_view queue) { return queue != "parents"; };
  CHECK(w.world.ledger().explain(x, {}, all_but_parents).value().because == ExplainCode::kOrderKey);
  REQUIRE(w.world.act(TaskAction::kCancel, child).status.ok());
  CHECK(w.why(x) != ExplainCode::kDeadlock);
}

TEST_CASE("explain does not tell that a task is dead to one who may not see it") {
  World w;
  const TaskId first = w.world.add(w.m, {}, "hidden");
  const TaskId second = w.world.add(w.m, {.after = {first}, .on_failed = FailurePolicy::kWait});
  REQUIRE(w.world.act(TaskAction::kKill, first).status.ok());
  const auto advises_redrive = [&](const Ledger::Sees& sees) {
    return w.world.ledger().explain(second, {}, sees).value().sentence.find("redrive") !=
           std::string::npos;
  };
  CHECK(advises_redrive({}));
  CHECK_FALSE(advises_redrive([](std::string_view queue) { return queue != "hidden"; }));
}

TEST_CASE("explain names the limit that a ready task waits for") {
  World w;
  REQUIRE(w.world.set({.max_in_flight = 1}).ok());
  w.world.create(w.m, 1);
  const TaskId task = w.world.add(w.m);
  w.world.demand(w.m, 1, 2);
  CHECK(w.why(task) == ExplainCode::kInFlightLimit);
}

TEST_CASE(
    "from level 6 on, a cancel keeps the payload within the limits, and a discard is counted") {
  const Rules rules = GENERATE(Rules::k5, Rules::k6);
  LedgerDriver ledger(rules);
  const TestManager m = ledger.manager(1);
  REQUIRE(ledger.set({.keep_bytes = 15}).ok());
  const TaskId first = ledger.add(m);
  const TaskId second = ledger.add(m);
  const TaskId dead = ledger.add(m);
  const TaskId purged = ledger.add(m);
  ledger.act(TaskAction::kCancel, first);
  ledger.act(TaskAction::kCancel, second);
  ledger.act(TaskAction::kKill, dead);
  ledger.act(TaskAction::kDiscard, dead);
  ledger.send(Incarnation(), Purge{"q"});
  ledger.restart();
  for (const TaskId task : {first, second, dead, purged})
    CHECK(ledger.view(task).payload_kept == (rules == Rules::k6 && task == second));
  CHECK(ledger.ledger().find_queue("q").value().queue.cancelled == 4);
  CHECK(ledger.ledger().outcome_totals().cancelled == (rules == Rules::k6 ? 4 : 3));
}

TEST_CASE("a cancelled payload that exceeds keep_bytes pushes nothing out") {
  LedgerDriver ledger;
  const TestManager m = ledger.manager(1);
  REQUIRE(ledger.set({.keep_bytes = 5}).ok());
  const TaskId first = ledger.add(m);
  const TaskId second = ledger.add(m);
  ledger.act(TaskAction::kCancel, first);
  ledger.act(TaskAction::kCancel, second);
  for (const TaskId task : {first, second}) {
    CHECK(ledger.view(task).queue == "q");
    CHECK_FALSE(ledger.view(task).payload_kept);
  }
}

TEST_CASE("an explanation advises a redrive only of a task that can be redriven") {
  LedgerDriver ledger;
  const TestManager m = ledger.manager(1);
  const TaskId first = ledger.add(m);
  const TaskId behind = ledger.add(m, {.after = {first}, .on_failed = FailurePolicy::kWait});
  const TaskAction action = GENERATE(TaskAction::kKill, TaskAction::kCancel);
  ledger.act(action, first);
  const std::string sentence = ledger.ledger().explain(behind).value().sentence;
  CHECK(sentence.ends_with("resume or kill this one"));
  CHECK((sentence.find("redrive") != std::string::npos) == (action == TaskAction::kKill));
}

}  // namespace act_test
