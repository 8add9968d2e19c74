// Tests agents and migrations as a manager sees them at the center.
#include "center/storage/command_codec.h"
#include "tests/support/catch.h"
#include "tests/unit/center_service/center_fixture.h"

namespace agent_queries_test {

using namespace baton;
using namespace baton::center;
using namespace baton::center::testing;

TEST_CASE("an overloaded agent is woken, and the history tells where its task went on") {
  CenterWorld world;
  REQUIRE(world.start_center().ok());
  TestManager& manager = world.join_manager("m1");
  const auto send = [&](const Command& command) {
    v1::Command wire;
    encode_command(command, &wire);
    return manager.send({wire}).outcome(0);
  };
  manager.send({created(manager, Offset(1), 1, "q")});
  for (const auto& [session, name] : {std::pair(kSession, "w1"), {SessionId(Uuid{8, 8}), "w2"}}) {
    send(AttachSession{session, ConnEpoch(1), {}, name, false, AgentProfile{2, {""}}});
    manager.send({demand(session, 1, 1, "q", 2)});
  }
  const TaskId task(manager.grants.at(0).task());
  const Token token(manager.grants.at(0).token());
  Operation save{OpSeq(1), OperationKind::kSave, task, token};
  save.result = {manager.shard, Lsn(5), 8};
  save.checkpoint = true;
  send(SessionOperations{kSession, {}, {save}});

  v1::Query query;
  query.mutable_agent_set()->set_name("w3");
  CHECK(manager.ask_client(query).code() == v1::INVALID_ARGUMENT);
  query.mutable_agent_set()->set_action(v1::AGENT_OVERLOAD);
  CHECK(manager.ask_client(query).code() == v1::NOT_FOUND);
  query.mutable_agent_set()->set_name("w1");
  CHECK(manager.ask_client(query).answer().consumers().consumer(0).agent().state() ==
        v1::AGENT_OVERLOADED);
  CHECK(send(SessionHeartbeat{kSession, {token}, AgentLoad()})
            .heartbeat()
            .orders()
            .hand_over_size() == 1);
  CHECK(manager.wakes == 1);
  send(SessionOperations{kSession, {}, {{OpSeq(2), OperationKind::kHandOver, task, token}}});

  world.restart_center();
  world.reconnect(manager);
  query.mutable_task_history()->set_task(task.value());
  const v1::HistoryPage history = manager.ask_client(query).answer().history();
  std::string told;
  for (const v1::HistoryEvent& event : history.event())
    told += event.cause() + " " + event.consumer() +
            (event.from_checkpoint() ? " from checkpoint" : ", ");
  CHECK(told ==
        "created , granted w1, saved w1, migration_asked w1, migrated w1, granted w2 from "
        "checkpoint");
  query.mutable_consumer_list()->set_agents_only(true);
  CHECK(manager.ask_client(query).answer().consumers().consumer(1).agent().state() ==
        v1::AGENT_BUSY);
}

TEST_CASE("the heartbeats of an idle agent get no entries, and keep it online all the same") {
  CenterWorld world;
  REQUIRE(world.start_center().ok());
  TestManager& manager = world.join_manager("m1");
  const Ledger& ledger = world.center->state().ledger;
  const auto send = [&](const Command& command) {
    v1::Command wire;
    encode_command(command, &wire);
    return manager.send({wire}).outcome(0);
  };
  const auto beat = [&](std::uint32_t cpu_percent) {
    const SessionHeartbeat heartbeat{kSession, {}, AgentLoad{cpu_percent, 0, 0, 2}};
    return send(heartbeat).heartbeat().orders();
  };
  const auto agent = [&] { return ledger.list_agents("w1", "", 1).consumers.at(0).agent.value(); };
  send(AttachSession{kSession, ConnEpoch(1), {}, "w1", false, AgentProfile{2, {""}}});
  const Lsn before = ledger.index();
  for (std::uint32_t i = 0; i < 60; ++i) {
    world.run(500ms);
    beat(i % 4);
  }
  CHECK(ledger.index().value() - before.value() <= 32);  // the ticks
  CHECK(agent().state == AgentState::kIdle);

  beat(50);
  CHECK(agent().load.cpu_percent == 50);
  v1::Query query;
  query.mutable_agent_set()->set_name("w1");
  query.mutable_agent_set()->set_action(v1::AGENT_DRAIN);
  manager.ask_client(query);
  world.run(3s);
  CHECK(beat(50).draining());
  world.run(4900ms);
  CHECK(agent().state == AgentState::kDraining);
  world.run(1200ms);
  CHECK(agent().state == AgentState::kOffline);
  beat(50);
  CHECK(agent().state == AgentState::kDraining);
}

}  // namespace agent_queries_test
