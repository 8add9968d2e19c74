// A consumer with a profile: its heartbeats, orders, hand-overs and leaving.
#include "common/base/features.h"
#include "tests/unit/client/consumer_rig.h"

namespace baton::client {
namespace {

class AgentWorld : public ConsumerWorld {
 public:
  using ConsumerWorld::ConsumerWorld;

  void start_agent() {
    ConsumerOptions options = options_for(1, 0s);
    options.agent = {.slots = 1, .types = {"SHELL"}, .labels = {"gpu"}};
    options.cut_off = CutOff::kFinish;
    ConsumerHandlers handlers = handler.handlers();
    handlers.measure_load = [] { return AgentLoad{.cpu_percent = 250, .memory_percent = 40}; };
    handlers.on_orders = [this](const AgentOrders& given) { orders.push_back(given); };
    handlers.on_cut_off = [this](const Status& why) { trouble = why; };
    consumer = client().make_consumer(options, handlers).value();
  }
  void attach_agent() {
    manager().announce(kAgents);
    start_agent();
    greeted = attach(manager());
  }
  // Answers the heartbeat that must come within `limit`, and returns its load.
  v1::AgentLoad beat(Duration limit, std::uint64_t hand_over = 0) {
    run_until([&] { return manager().has(v1::HEARTBEAT); }, limit);
    const Received heartbeat = manager().expect(v1::HEARTBEAT);
    v1::HeartbeatDone answer;
    if (hand_over != 0) answer.mutable_orders()->add_hand_over(hand_over);
    heartbeat.answer(v1::HEARTBEAT_DONE, answer);
    run_for(20ms);
    return heartbeat.as<v1::Heartbeat>().load();
  }

  std::vector<AgentOrders> orders;
  Status trouble;
};

TEST_CASE_METHOD(AgentWorld, "an idle agent reports its load after each attach and every 2 s") {
  attach_agent();
  CHECK(greeted.as<v1::Attach>().agent().ShortDebugString() ==
        R"(slots: 1 type: "SHELL" label: "gpu")");
  CHECK(beat(50ms).ShortDebugString() == "cpu_percent: 100 memory_percent: 40");
  for (int i = 0; i < 3; ++i) {
    run_for(1900ms);
    CHECK_FALSE(manager().has(v1::HEARTBEAT));
    beat(150ms);
  }
  manager().drop_connections();
  CHECK(attach(manager()).as<v1::Attach>().has_agent());
  beat(50ms);
  CHECK(orders == std::vector{AgentOrders()});
}

TEST_CASE_METHOD(AgentWorld, "WAKE brings a new heartbeat, even if one is in flight") {
  attach_agent();
  const bool in_flight = GENERATE(false, true);
  if (!in_flight) beat(50ms);
  greeted.push(v1::WAKE, v1::Wake());
  run_for(20ms);
  if (in_flight) beat(50ms);
  beat(50ms);
  run_for(1s);
  CHECK_FALSE(manager().has(v1::HEARTBEAT));
}

TEST_CASE_METHOD(AgentWorld, "an order that arrives before its task is told after the task") {
  attach_agent();
  beat(50ms, 71);
  CHECK(orders.at(0).hand_over.empty());
  deliver(greeted, 1, {{1, 71}}, 6s);
  await_claims(1);
  CHECK(orders.at(1).hand_over == std::vector{Token(71)});
}

TEST_CASE_METHOD(AgentWorld, "a task can come back before its hand-over is answered") {
  attach_agent();
  beat(50ms, 71);
  deliver(greeted, 1, {{1, 71}}, 6s);
  await_claims(1);
  claim().hand_over(handler.keep());
  const Received sent = manager().expect(v1::OPERATIONS);
  CHECK(sent.as<v1::Operations>().operation(0).kind() == v1::HAND_OVER);
  v1::Tasks again;
  again.set_conn_epoch(1);
  v1::Delivery& delivery = *again.add_delivery();
  delivery.set_number(2);
  delivery.set_line(1);
  delivery.set_task(claim().delivery().task.value());
  delivery.set_token(72);
  delivery.set_lease_ms(6000);
  greeted.push(v1::TASKS, again);
  await_claims(2);
  sent.answer(v1::OPERATIONS_DONE, done(sent));
  await_answers(1);
  CHECK(orders.back().hand_over.empty());
  CHECK(handler.superseded.empty());
  claim(1).ack();
  CHECK(answer_operation(manager()).token() == 72);
}

TEST_CASE_METHOD(AgentWorld, "a stopped agent reports at once that it drains, and then leaves") {
  attach_agent();
  CHECK_FALSE(beat(50ms).draining());
  consumer->stop(Consumer::StopMode::kFinish);
  CHECK(beat(50ms).draining());
  manager().expect(v1::END_WAIT).answer(v1::WAIT_ENDED, v1::WaitEnded());
  await_end(1s);
  CHECK(manager().expect(v1::ATTACH).as<v1::Attach>().leaving());
}

TEST_CASE_METHOD(AgentWorld, "an agent whose name is taken says so and keeps trying") {
  manager().announce(kAgents);
  start_agent();
  v1::Attached taken;
  taken.set_code(v1::RETRY_LATER);
  taken.set_message("the name is taken");
  while (trouble.ok()) manager().expect(v1::ATTACH).answer(v1::ATTACHED, taken);
  CHECK(trouble.message() == "the name is taken");
  attach(manager());
  beat(50ms);
}

TEST_CASE_METHOD(AgentWorld, "an agent that lost its name gives up its claim, and can end") {
  attach_agent();
  deliver(greeted, 1, {{1, 71}}, 6s);
  await_claims(1);
  manager().drop_connections();
  const bool name_taken = GENERATE(true, false);
  v1::Attached refusal;
  refusal.set_code(name_taken ? v1::RETRY_LATER : v1::UNAVAILABLE);
  for (const MonoTime until = context().loop.now() + 2min; context().loop.now() < until;)
    manager().expect(v1::ATTACH).answer(v1::ATTACHED, refusal);
  CHECK(claim().superseded() == name_taken);
  claim().release(true);
  consumer->stop(Consumer::StopMode::kFinish, 5min);
  run_for(10s);
  CHECK(handler.summary.has_value() == name_taken);
}

TEST_CASE("an agent skips old managers, and ends if there is no other") {
  AgentWorld world(2);
  const bool all_old = GENERATE(false, true);
  if (!all_old) world.manager(2).announce(kAgents);
  world.start_agent();
  if (all_old) {
    world.await_end();
    CHECK(world.handler.summary->status.code() == ErrorCode::kUnsupportedVersion);
  } else {
    attach(world.manager(2));
  }
  CHECK_FALSE(world.manager(1).has(v1::ATTACH));
}

TEST_CASE("an agent needs a valid name, a valid profile and one manager at a time") {
  const int wrong = GENERATE(0, 1, 2);
  ClientWorld world(1, 1, wrong == 0 ? "two words" : "ada");
  ConsumerOptions options = options_for(1);
  options.agent = {.slots = wrong == 1 ? 0U : 1U};
  if (wrong == 2) options.pick = Pick::kRandom;
  CHECK(world.client().make_consumer(options, {}).status().code() == ErrorCode::kInvalidArgument);
}

TEST_CASE_METHOD(ConsumerWorld, "the hand-over of a plain consumer is a release") {
  start_with_task();
  claim().hand_over();
  const v1::Operation sent = answer_operation(manager());
  CHECK(sent.kind() == v1::RELEASE);
  CHECK(sent.started());
}

}  // namespace
}  // namespace baton::client
