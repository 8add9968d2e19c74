// Tests how a running task goes from one agent to another.
#include "center/core/audit/transition_rules.h"
#include "tests/unit/center/agent_world.h"

namespace baton::center::test::migrations_test {
namespace {

// Agent w1 runs a task. w2 has four free slots and w3 has one.
struct Migrating : AgentWorld {
  Migrating() {
    join(1);
    claim = run();
    join(2);
    join(3, 1);
  }
  AttemptEnd end_of_attempt() { return attempt_end(effects().transitions.at(0), log().back()); }

  Grant claim;
};

TEST_CASE("a hand-over moves claim and checkpoint in one step, and fences the old holder") {
  Migrating w;
  QueueChange hold;
  hold.on_uncertain = OnUncertain::kHold;
  REQUIRE(w.set(hold).ok());
  REQUIRE(w.migrate(w.claim.task, "w3").ok());
  CHECK(w.effects().wakes.at(0).session == session_of(1));
  REQUIRE(w.migrate(w.claim.task).ok());
  CHECK(w.effects().transitions.empty());
  w.restart();
  CHECK(w.agent(1).held.at(0).migrating_to == "w3");
  CHECK(w.ledger().explain(w.claim.task).value().sentence.ends_with("migrates to agent 'w3'"));
  CHECK(w.beat(1).hand_over == std::vector{w.claim.token});

  w.act_as_holder(OperationKind::kSave, w.claim);
  const Lsn newest(w.seq);
  REQUIRE(w.act_as_holder(OperationKind::kHandOver, w.claim) == ErrorCode::kOk);
  CHECK(w.end_of_attempt() == AttemptEnd::kTold);
  CHECK(w.grants().at(0).session == session_of(3));
  CHECK(w.grants().at(0).checkpoint.lsn == newest);
  const TaskView view = w.view(w.claim.task);
  CHECK(view.failures + view.expiries == 0);
  CHECK_FALSE((view.migrating || view.recovering));
  CHECK(w.act_as_holder(OperationKind::kAck, w.claim) == ErrorCode::kClaimSuperseded);
}

TEST_CASE("a forced migration is an uncertain attempt but no expiry") {
  Migrating w;
  REQUIRE(w.migrate(w.claim.task, "w2", TaskAction::kMigrateNow).ok());
  CHECK(w.end_of_attempt() == AttemptEnd::kUncertain);
  w.restart();
  CHECK(w.view(w.claim.task).uncertain == 1);
  CHECK(w.view(w.claim.task).expiries == 0);
}

TEST_CASE("the target keeps a slot free, but not for good") {
  Migrating w;
  REQUIRE(w.migrate(w.claim.task, "w3").ok());
  w.restart();
  w.create(w.m, 20, "q", 10);
  w.live(14, {1, 2, 3});
  CHECK(w.agent(3).claims == 0);
  SECTION("the task takes it, ahead of higher priorities") {
    w.act_as_holder(OperationKind::kHandOver, w.claim);
    CHECK(w.view(w.claim.task).consumer == "w3");
  }
  SECTION("the task ends where it is") { w.act_as_holder(OperationKind::kAck, w.claim); }
  SECTION("the holder does not answer") {
    w.live(1, {1, 2, 3});
    CHECK(w.view(w.claim.task).migrating);
  }
  CHECK(w.agent(3).claims == 1);
}

TEST_CASE("if the target dies in between, the task goes to another agent or waits") {
  Migrating w;
  REQUIRE(w.migrate(w.claim.task, "w3").ok());
  w.live(6, {1, 2});
  CHECK(w.view(w.claim.task).migrating_to.empty());
  const bool waits = GENERATE(false, true);
  if (waits)
    REQUIRE((w.order(1, AgentAction::kDrain).ok() && w.order(2, AgentAction::kDrain).ok()));
  w.act_as_holder(OperationKind::kHandOver, w.claim);
  if (waits) REQUIRE(w.order(2, AgentAction::kRecover).ok());
  CHECK(w.grants().at(0).session == session_of(2));
  CHECK(w.grants().at(0).checkpoint_token == w.claim.token);
}

TEST_CASE("a forced migration is uncertain but no expiry, and happens once") {
  Migrating w;
  QueueChange change;
  change.on_uncertain = GENERATE(QueueSettings().on_uncertain, OnUncertain::kHold);
  change.max_expiries = 1;
  REQUIRE(w.set(change).ok());
  REQUIRE(w.migrate(w.claim.task, "w3").ok());
  REQUIRE(w.migrate(w.claim.task, "", TaskAction::kMigrateNow, w.claim.token).ok());
  CHECK(w.effects().lost.at(0).cause == LostCause::kMigrated);
  CHECK(w.end_of_attempt() == AttemptEnd::kUncertain);
  REQUIRE(w.migrate(w.claim.task, "", TaskAction::kMigrateNow, w.claim.token).ok());
  CHECK(w.effects().transitions.empty());
  CHECK(w.view(w.claim.task).expiries == 0);
  if (change.on_uncertain == OnUncertain::kHold) {
    CHECK(w.state(w.claim.task) == TaskState::kHeld);
  } else {
    CHECK(w.view(w.claim.task).consumer == "w3");
  }
}

TEST_CASE("a running task migrates although its time to live has passed") {
  AgentWorld w;
  w.join(1);
  const TaskId task = w.add(w.m, {.time_to_live = Millis(1000)});
  const Grant claim = w.grants().at(0);
  w.join(2);
  w.live(3, {1, 2});
  SECTION("handed over") { w.act_as_holder(OperationKind::kHandOver, claim); }
  SECTION("forced") { REQUIRE(w.migrate(task, "", TaskAction::kMigrateNow).ok()); }
  CHECK(w.view(task).consumer == "w2");
}

TEST_CASE("a migration that cannot happen is refused with the cause") {
  Migrating w;
  const auto refusal = [&](TaskId task, const std::string& to) {
    const Status status = w.migrate(task, to);
    CHECK(status.code() == ErrorCode::kConflict);
    CHECK(w.effects().transitions.empty());
    return status.message();
  };
  const TaskId task = w.claim.task;
  AttachSession shell = AgentWorld::attach_of(4);
  shell.agent->types = {"SHELL"};
  REQUIRE(w.join(shell).ok());
  REQUIRE(w.join(AgentWorld::attach_of(5), "other").ok());
  REQUIRE(w.order(2, AgentAction::kOverload).ok());
  w.create(w.m, 4);
  CHECK(refusal(task, "w1") == "agent 'w1' runs the task already");
  CHECK(refusal(task, "w2") == "agent 'w2' is overloaded");
  CHECK(refusal(task, "w3") == "agent 'w3' has no free slot");
  CHECK(refusal(task, "w4").starts_with("agent 'w4' does not serve the task's type"));
  CHECK(refusal(task, "w5") == "agent 'w5' does not serve the task's queue");
  CHECK(refusal(task, "w6") == "there is no agent 'w6'");
  CHECK(refusal(task, "").starts_with("no other agent has a free slot"));

  const TaskId plain = w.add(w.m);
  CHECK(refusal(plain, "").starts_with("the task is ready"));
  w.attach(w.m, 8);
  w.demand(w.m, 8, 1);
  CHECK(refusal(plain, "").ends_with("only an agent can hand a task over"));
  QueueChange pause;
  pause.paused = true;
  REQUIRE(w.set(pause).ok());
  CHECK(refusal(task, "").ends_with("its queue is paused"));
}

TEST_CASE("an overloaded agent gives up tasks of low priority, two at a time; a draining one all") {
  AgentWorld w;
  w.join(1, 8);
  const std::vector<Grant> claims{w.run(6), w.run(5), w.run(1), w.run(2)};
  w.add(w.m, {.priority = 1});  // has no checkpoint
  REQUIRE(w.order(1, AgentAction::kOverload).ok());
  CHECK(w.beat(1).hand_over.empty());
  w.join(2, 8);
  CHECK(w.beat(1).hand_over == std::vector{claims[2].token, claims[3].token});
  CHECK(w.beat(1).hand_over.size() == 2);
  w.act_as_holder(OperationKind::kHandOver, claims[2]);
  w.act_as_holder(OperationKind::kHandOver, claims[3]);
  CHECK(w.beat(1).hand_over == std::vector{claims[1].token});
  CHECK(w.beat(1, {.draining = true}).hand_over == std::vector{claims[0].token, claims[1].token});

  // Recovering withdraws what the ledger has asked, but not what an operator has.
  REQUIRE(w.migrate(claims[0].task).ok());
  REQUIRE(w.order(1, AgentAction::kRecover).ok());
  CHECK(w.beat(1).hand_over == std::vector{claims[0].token});
}

TEST_CASE("an agent counts the tasks that would move but find no free slot") {
  AgentWorld w;
  w.join(1, 8);
  for (const std::uint32_t priority : {6U, 5U, 1U, 2U}) w.run(priority);
  w.add(w.m, {.priority = 1});  // has no checkpoint
  const auto without_room = [&] { return w.agent(1).agent.value().without_room; };
  CHECK(without_room() == 0);
  REQUIRE(w.order(1, AgentAction::kOverload).ok());
  CHECK(without_room() == 3);
  REQUIRE(w.join(AgentWorld::attach_of(2), "other").ok());
  CHECK(without_room() == 3);
  w.join(3, 1);
  CHECK(without_room() == 2);
  CHECK(w.beat(1).hand_over.size() == 1);
  CHECK(without_room() == 2);
  REQUIRE(w.order(1, AgentAction::kDrain).ok());
  CHECK(without_room() == 3);
  w.join(4, 3);
  CHECK(without_room() == 0);  // although none of them has been asked for yet
}

TEST_CASE("a task that overloads its new agent stays there for 30 s") {
  Migrating w;
  w.act_as_holder(OperationKind::kHandOver, w.claim);
  REQUIRE(w.view(w.claim.task).consumer == "w2");
  REQUIRE(w.order(2, AgentAction::kOverload).ok());
  w.restart();
  w.live(29, {1, 2});
  CHECK_FALSE(w.view(w.claim.task).migrating);
  w.live(1, {1, 2});
  CHECK(w.view(w.claim.task).migrating_to == "w1");
}

TEST_CASE("a heartbeat looks at a few agents, and the next one at others") {
  AgentWorld w;
  w.join(1);
  const Grant claim = w.run();
  for (std::uint64_t n = 10; n < 80; ++n) REQUIRE(w.join(AgentWorld::attach_of(n), "other").ok());
  w.join(99);
  CHECK(w.beat(1, {.overloaded = true}).hand_over.empty());
  w.restart();
  CHECK(w.beat(1, {.overloaded = true}).hand_over.empty());
  w.beat(1, {.overloaded = true});
  CHECK(w.view(claim.task).migrating_to == "w99");
}

}  // namespace
}  // namespace baton::center::test::migrations_test
