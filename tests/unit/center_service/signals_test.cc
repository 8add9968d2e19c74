// Tests signals and suspended tasks as a manager sees them at the center.
#include "center/storage/command_codec.h"
#include "tests/support/catch.h"
#include "tests/unit/center_service/center_fixture.h"

namespace signals_test {

using namespace baton;
using namespace baton::center;
using namespace baton::center::testing;

v1::Command on_wire(const Command& command) {
  v1::Command wire;
  encode_command(command, &wire);
  return wire;
}

v1::Command signal_to(std::vector<TaskId> tasks, std::string name, std::string value = "true") {
  return on_wire(ActOn{TaskAction::kSignal,
                       std::move(tasks),
                       "",
                       "",
                       {},
                       "admin",
                       {std::move(name), std::move(value)}});
}

TEST_CASE("the history names each new signal and its sender, and what a suspend waits for") {
  CenterWorld world;
  REQUIRE(world.start_center().ok());
  TestManager& manager = world.join_manager("m1");
  manager.send(
      {created(manager, Offset(1), 1, "q"), attach(kSession, 1), demand(kSession, 1, 1, "q", 2)});
  world.run(10ms);
  const TaskId task(manager.grants.at(0).task());
  v1::Query query;
  query.mutable_task_checkpoint()->set_task(task.value());
  CHECK(manager.ask_client(query).code() == v1::NOT_FOUND);

  Operation suspend{OpSeq(1), OperationKind::kSuspend, task, Token(manager.grants.at(0).token())};
  suspend.result = {manager.shard, Lsn(5), 8};
  suspend.checkpoint = true;
  suspend.signal = "go";
  suspend.delay = 2h;
  manager.send({signal_to({task}, "early"), on_wire(SessionOperations{kSession, {}, {suspend}})});
  manager.send({signal_to({task}, "early"), signal_to({task}, "other"), signal_to({task}, "go")});

  world.restart_center();
  world.reconnect(manager);
  const v1::ResultPlace place = manager.ask_client(query).result();
  CHECK(place.kind() == v1::RECORD_CHECKPOINT);
  CHECK(place.token() == suspend.token.value());
  CHECK(place.lsn() == 5);

  query.mutable_task_history()->set_task(task.value());
  const v1::HistoryPage history = manager.ask_client(query).answer().history();
  std::vector<std::string> told;
  for (const v1::HistoryEvent& event : history.event()) {
    told.push_back(event.cause() + ":" + event.reason());
    if (event.cause() == "signal") CHECK(event.user() == "admin");
    if (event.cause() == "granted") CHECK(event.attempt() == 1);
  }
  CHECK(told == std::vector<std::string>{"created:", "granted:", "signal:early", "saved:",
                                         "suspended:waits for the signal 'go' for up to 2h",
                                         "signal:other", "signal:go", "signalled:go", "granted:"});
}

TEST_CASE("the history names a workflow's wait and the message that ends it") {
  CenterWorld world;
  REQUIRE(world.start_center().ok());
  TestManager& manager = world.join_manager("m1");
  manager.send(
      {created(manager, Offset(1), 1, "q"), attach(kSession, 1), demand(kSession, 1, 1, "q", 1)});
  world.run(10ms);
  const TaskId task(manager.grants.at(0).task());
  Operation suspend{OpSeq(1), OperationKind::kSuspend, task, Token(manager.grants.at(0).token())};
  suspend.signal = "payment";
  suspend.workflow = WorkflowOptions{.news = 0};
  ActOn message{TaskAction::kMessage, {task}, ""};
  message.message = {"card", "1", "a"};
  manager.send({on_wire(SessionOperations{kSession, {}, {suspend}}), on_wire(message)});
  world.run(10ms);
  manager.send({on_wire(ActOn{TaskAction::kRequestCancel, {task}, "too late"})});

  v1::Query query;
  query.mutable_task_history()->set_task(task.value());
  const v1::HistoryPage history = manager.ask_client(query).answer().history();
  std::vector<std::string> told;
  for (const v1::HistoryEvent& event : history.event())
    told.push_back(event.cause() + ":" + event.reason());
  CHECK(told == std::vector<std::string>{
                    "created:", "granted:", "suspended:the workflow waits at 'payment'",
                    "message:card", "signalled:card", "cancel_requested:too late"});
}

TEST_CASE("grants whose signals outgrow a frame are pushed and resynced in parts") {
  constexpr std::uint32_t kTasks = 120;
  CenterWorld world;
  REQUIRE(world.start_center().ok());
  TestManager& manager = world.join_manager("m1");
  manager.send({created(manager, Offset(1), kTasks, "q")});
  std::vector<TaskId> tasks;
  for (std::uint32_t i = 1; i <= kTasks; ++i) tasks.emplace_back(manager.shard, Offset(i));
  for (std::size_t i = 0; i < kSignalsPerTaskMax; ++i)
    manager.send(
        {signal_to(tasks, std::string(200 - i, 'n'), std::string(kSignalValueBytesMax, '1'))});

  manager.send({attach(kSession, 1), demand(kSession, 1, 1, "q", kTasks)});
  world.run(1s);
  REQUIRE(manager.grants.size() == kTasks);
  CHECK(manager.grants.back().signal_size() == 32);

  v1::ChannelQuery query;
  v1::ResyncSession& asked = *query.mutable_resync()->add_session();
  *asked.mutable_session() = manager.grants[0].session();
  asked.set_conn_epoch(1);
  while (asked.last_number() < kTasks) {
    const v1::ResyncAnswer answer = manager.ask(query).resync();
    REQUIRE(answer.session_size() == 1);
    const v1::ResyncState& state = answer.session(0);
    REQUIRE(state.claim_size() > 0);
    for (const v1::Grant& claim : state.claim()) {
      REQUIRE(claim.number() == asked.last_number() + 1);
      asked.set_last_number(claim.number());
    }
    CHECK(state.code() == (asked.last_number() < kTasks ? v1::RETRY_LATER : v1::OK));
  }
  CHECK(manager.closed == 0);
}

}  // namespace signals_test
