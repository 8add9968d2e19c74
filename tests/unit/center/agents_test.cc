// Tests how agents come, change their state and go.
#include "tests/unit/center/agent_world.h"

namespace baton::center::test::agents_test {
namespace {

using namespace std::chrono_literals;

TEST_CASE("an agent gets no more tasks than it has slots, each with a lease of 6 s") {
  AgentWorld w;
  w.join(1, 2);
  CHECK(w.agent_state(1) == AgentState::kIdle);
  w.create(w.m, 5);
  REQUIRE(w.grants().size() == 2);
  const Grant first = w.grants()[0];
  CHECK(first.lease == 6s);
  CHECK(w.ledger().count_agents(AgentState::kBusy) == 1);
  w.restart();
  w.act_as_holder(OperationKind::kAck, first);
  CHECK(w.grants().size() == 1);
}

TEST_CASE("a silent agent is offline after 6 s, and its task recovers from its checkpoint") {
  AgentWorld w;
  w.join(1);
  const Grant claim = w.run();
  w.join(2);
  w.live(5, {2});
  w.restart();
  CHECK(w.agent_state(1) == AgentState::kBusy);
  CHECK(w.ledger().tick_plan().next_deadline == 1s);
  w.tick(1s);
  CHECK(w.news() == "w1 down;");
  w.tick(1s);
  const Grant next = w.grants().at(0);
  CHECK(next.session == session_of(2));
  CHECK(next.checkpoint_token == claim.token);
  CHECK(w.effects().transitions.back().from_checkpoint);
  CHECK(w.effects().agents_lost == std::vector{claim.token});
  w.restart();
  CHECK(w.view(claim.task).recovering);
  w.act_as_holder(OperationKind::kSave, next);
  CHECK_FALSE(w.view(claim.task).recovering);
  w.beat(1);
  CHECK(w.news() == "w1 up;w1 heartbeat;");
}

TEST_CASE("an idle agent that only ticks have heard is not silent") {
  AgentWorld w;
  w.join(1);
  const IdleAgent idle = w.ledger().idle_agent(SessionHeartbeat{session_of(1), {}}).value();
  for (int i = 0; i < 10; ++i) w.send(Incarnation(), Tick{1s, {}, {}, {idle.serial}});
  w.tick(1s);
  CHECK(w.agent(1).silent <= 2s);
}

TEST_CASE("an agent stays online while it changes its manager or looks for a new center") {
  AgentWorld w;
  const TestManager other = w.manager(2);
  w.join(1);
  w.stop(w.m);
  CHECK(w.news() == " down;");  // the manager alone
  AttachSession again = AgentWorld::attach_of(1);
  again.conn_epoch = ConnEpoch(2);
  REQUIRE(w.ask<AttachOutcome>(other.incarnation, again).status.ok());
  CHECK(w.news().empty());
  w.send(Incarnation(), TermStart{Term(2), {}});
  w.pass(9s);
  CHECK(w.agent_state(1) == AgentState::kIdle);
  w.pass(1s);
  CHECK(w.agent_state(1) == AgentState::kOffline);
}

TEST_CASE("an agent that has left is listed as offline for an hour") {
  AgentWorld w;
  w.join(1);
  AttachSession leave = AgentWorld::attach_of(1);
  leave.agent_leaves = true;
  w.send(w.m.incarnation, leave);
  CHECK(w.news() == "w1 down;");
  w.beat(1);  // a late one
  CHECK(w.order(1, AgentAction::kRecover).code() == ErrorCode::kConflict);
  w.pass(1h - 1s);
  CHECK(w.ledger().list_consumers("", 9).value().consumers.at(0).agent->state ==
        AgentState::kOffline);
  w.pass(1s);
  CHECK(w.ledger().list_consumers("", 9).value().consumers.empty());
  CHECK(w.order(1, AgentAction::kRecover).code() == ErrorCode::kNotFound);
  w.pass(10min);
  CHECK(w.ledger().totals().sessions == 0);
  CHECK_FALSE(w.ledger().tick_plan().needed);
}

TEST_CASE("a name passes to a new session only when the old one is disconnected or silent") {
  AgentWorld w;
  w.join(1);
  REQUIRE(w.order(1, AgentAction::kDrain).ok());
  AttachSession twin = AgentWorld::attach_of(1);
  twin.session = session_of(9);
  CHECK(w.join(twin).code() == ErrorCode::kRetryLater);
  if (GENERATE(true, false)) {
    w.send(w.m.incarnation, SessionClosed{session_of(1), ConnEpoch(1)});
  } else {
    w.pass(6s);
  }
  REQUIRE(w.join(twin).ok());
  w.restart();
  CHECK(w.agent_state(1) == AgentState::kIdle);
  CHECK(w.ledger().list_consumers("", 9).value().consumers.size() == 1);
  CHECK(
      w.ask<HeartbeatOutcome>(w.m.incarnation, SessionHeartbeat{session_of(1), {}}).status.code() ==
      ErrorCode::kNotFound);
  CHECK(w.run().session == session_of(9));
}

TEST_CASE("a drained or overloaded agent gets nothing until it recovers") {
  AgentWorld w;
  w.join(1);
  w.beat(1, {.cpu_percent = 250, .overloaded = true});
  CHECK(w.news() == "w1 overloaded;w1 heartbeat;");
  CHECK(w.agent(1).agent->load.cpu_percent == 100);
  const TaskId task = w.add(w.m);
  REQUIRE(w.order(1, AgentAction::kDrain).ok());
  CHECK(w.news() == "w1 draining;");
  CHECK(w.effects().wakes == std::vector<Wake>{{session_of(1), w.m.incarnation}});
  w.restart();
  CHECK(w.beat(1) == AgentOrders{.draining = true});
  CHECK(w.state(task) == TaskState::kReady);
  REQUIRE(w.order(1, AgentAction::kRecover).ok());
  CHECK(w.news() == "w1 recovered;");
  CHECK(w.state(task) == TaskState::kClaimed);
}

TEST_CASE("an agent with a bad name or profile gets no session") {
  AgentWorld w;
  std::vector<AttachSession> bad(6, AgentWorld::attach_of(1));
  bad[0].consumer = "";
  bad[1].consumer = "my worker";
  bad[2].agent->slots = 0;
  bad[3].agent->labels = {"two words"};
  bad[4].agent->types.resize(17);
  bad[5].bearer = true;
  for (const AttachSession& attach : bad)
    CHECK(w.join(attach).code() == ErrorCode::kInvalidArgument);
  CHECK(w.ledger().totals().sessions == 0);
}

TEST_CASE("agents are listed by name, in pages") {
  AgentWorld w;
  for (const std::uint64_t n : {2U, 10U, 1U}) w.join(n);
  w.attach(w.m, 7);
  const ConsumerPage first = w.ledger().list_agents("", "", 2);
  CHECK(first.consumers.at(1).name == "w10");
  CHECK(w.ledger().list_agents("", first.next, 2).consumers.size() == 1);
  CHECK(w.ledger().list_agents("w1", "", 2).consumers.size() == 1);
  CHECK(w.ledger().list_agents("w", "", 2).consumers.empty());
}

}  // namespace
}  // namespace baton::center::test::agents_test
