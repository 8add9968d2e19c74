// Tests an agent's decisions, with a scripted manager and a scripted program.
#include "agent/agent.h"

#include "common/base/features.h"
#include "tests/unit/client/consumer_rig.h"

namespace baton::agent {
namespace {

using namespace std::chrono_literals;
using client::answer_operation;
using client::Received;

struct ScriptedMachine : Machine {
  struct Scripted : Program {
    explicit Scripted(ScriptedMachine& owner) : machine(owner) {}
    void want_checkpoint(bool wanted) override { machine.asked = wanted; }
    void stop(Duration) override { machine.stopped = true; }
    ScriptedMachine& machine;
  };
  Result<std::unique_ptr<Program>> start(const client::Delivery&, ProgramEvents given) override {
    if (!failure.ok()) return failure;
    events = std::move(given);
    return std::unique_ptr<Program>(std::make_unique<Scripted>(*this));
  }
  MachineLoad load() override { return {}; }

  Status failure;
  ProgramEvents events;
  bool asked = false;
  bool stopped = false;
};

// An agent that was given the claim with token 71.
struct OneAgent : client::ClientWorld {
  explicit OneAgent(const Status& failure = {}, std::uint64_t time_limit_ms = 0) {
    machine.failure = failure;
    manager().announce(kAgents);
    REQUIRE(agent.start().ok());
    const Received greeted = client::attach(manager());
    manager().expect(v1::DEMAND);
    client::deliver(greeted, 1, {{.number = 1, .token = 71, .time_limit_ms = time_limit_ms}},
                    kAgentLease);
    run_for(50ms);
  }
  void answer_heartbeats(Duration length, v1::ErrorCode code) {
    v1::HeartbeatDone answer;
    answer.set_code(code);
    for (const MonoTime end = now() + length; now() < end;)
      manager().expect(v1::HEARTBEAT).answer(v1::HEARTBEAT_DONE, answer);
  }
  void order_hand_over(bool wanted) {
    v1::HeartbeatDone answer;
    if (wanted) answer.mutable_orders()->add_hand_over(71);
    manager().expect(v1::HEARTBEAT).answer(v1::HEARTBEAT_DONE, answer);
    run_until([&] { return machine.asked == wanted; });
  }
  Received save(const std::string& checkpoint) {
    machine.events.on_progress({.checkpoint = checkpoint});
    return manager().expect(v1::OPERATIONS);
  }
  void confirm(const Received& request, v1::ErrorCode code = v1::OK) {
    request.answer(v1::OPERATIONS_DONE, client::done(request, code));
    run_for(50ms);
  }

  ScriptedMachine machine;
  Agent agent{
      {context().loop, client(), machine, context().logger}, {.profile = {.types = {"SHELL"}}}, {}};
};

TEST_CASE("an agent stops a program after the confirm, and hands over after its end") {
  OneAgent world;
  const Received older = world.save("before the request");
  world.order_hand_over(true);
  world.confirm(older);
  const Received answer = world.save("after it");
  world.run_for(500ms);
  CHECK_FALSE(world.machine.stopped);
  world.confirm(answer);
  CHECK(world.machine.stopped);
  CHECK_FALSE(world.manager().has(v1::OPERATIONS));

  const bool finished_first = GENERATE(false, true);
  world.machine.events.on_end(
      {finished_first ? ProgramEnd::Kind::kSucceeded : ProgramEnd::Kind::kStopped});
  CHECK(answer_operation(world.manager()).kind() == (finished_first ? v1::ACK : v1::HAND_OVER));
  CHECK(world.agent.running() == 0);
}

TEST_CASE("an agent stops a program at its time limit, and keeps the claim until it is gone") {
  OneAgent world({}, 200);
  world.run_for(100ms);
  CHECK_FALSE(world.machine.stopped);
  world.run_for(100ms);
  CHECK(world.machine.stopped);
  v1::Operation next = answer_operation(world.manager());
  CHECK(next.kind() == v1::EXTEND);
  world.machine.events.on_end({ProgramEnd::Kind::kStopped});
  next = answer_operation(world.manager());
  CHECK(next.kind() == v1::TIME_OUT);
  CHECK(next.time_limit_ms() == 200);
}

TEST_CASE("an agent extends a claim before its time limit, at which the ledger might end it") {
  OneAgent world({}, 1500);
  world.run_for(600ms);
  CHECK(answer_operation(world.manager()).kind() == v1::EXTEND);
  CHECK_FALSE(world.machine.stopped);
}

TEST_CASE("an agent goes by a time limit that was raised while the program ran") {
  OneAgent world({}, 1500);
  const MonoTime began = world.now() - 50ms;
  world.run_for(600ms);
  Received asked = world.manager().expect(v1::QUERY);
  while (!asked.as<v1::Query>().has_task_show()) asked = world.manager().expect(v1::QUERY);
  v1::Answer answer;
  answer.mutable_task()->set_token(71);
  answer.mutable_task()->set_time_limit_ms(2500);
  asked.answer(v1::ANSWER, answer);
  world.run_for(began + 2450ms - world.now());
  CHECK_FALSE(world.machine.stopped);
  world.run_for(100ms);
  CHECK(world.machine.stopped);
}

TEST_CASE("an agent lets a program run on without a wanted and confirmed checkpoint") {
  OneAgent world;
  world.order_hand_over(true);
  SECTION("the checkpoint was removed") { world.confirm(world.save("")); }
  SECTION("it was refused") { world.confirm(world.save("state"), v1::TOO_LARGE); }
  SECTION("the order was withdrawn") {
    const Received answer = world.save("state");
    world.order_hand_over(false);
    world.confirm(answer);
  }
  CHECK_FALSE(world.machine.stopped);
}

TEST_CASE("an agent keeps only the newest checkpoint while a save is unanswered") {
  OneAgent world;
  const Received first = world.save("1");
  for (const char* state : {"2", "3"}) world.machine.events.on_progress({.checkpoint = state});
  world.machine.events.on_progress({.percent = 40});
  world.confirm(first);
  std::string saved;
  CHECK(answer_operation(world.manager(), v1::OK, &saved).percent() == 40);
  CHECK(saved == "3");
}

TEST_CASE("an agent stops a program when its claim is lost, not when the center is away") {
  OneAgent world;
  world.answer_heartbeats(20s, v1::UNAVAILABLE);
  CHECK_FALSE(world.machine.stopped);
  v1::HeartbeatDone answer;
  answer.add_lost(71);
  world.manager().expect(v1::HEARTBEAT).answer(v1::HEARTBEAT_DONE, answer);
  world.run_until([&] { return world.machine.stopped; });
}

TEST_CASE("an agent makes a task dead for its payload, but not for the machine's trouble") {
  OneAgent refusing({ErrorCode::kInvalidArgument, "no script"});
  CHECK(answer_operation(refusing.manager()).dead());
  OneAgent troubled({ErrorCode::kUnavailable, "the disk is full"});
  troubled.answer_heartbeats(1s, v1::OK);
  const v1::Operation release = answer_operation(troubled.manager());
  CHECK(release.kind() == v1::RELEASE);
  CHECK_FALSE(release.started());
}

TEST_CASE("overload needs a lasting load, and ends only well below the threshold") {
  OverloadRule rule({.cpu_percent = 90});
  MonoTime now{};
  const auto after = [&](std::initializer_list<std::uint32_t> loads) {
    for (const std::uint32_t load : loads) rule.observe({load, 100}, now += kAgentHeartbeatEvery);
    return rule.overloaded();
  };
  CHECK_FALSE(after({99, 99, 99, 89, 99, 99, 99}));
  CHECK(after({90}));
  CHECK(after({81, 81, 81, 81, 81, 81, 81}));
  CHECK(after({0, 0, 0, 85, 0, 0, 0, 0, 0}));
  CHECK_FALSE(after({80}));
}

}  // namespace
}  // namespace baton::agent
