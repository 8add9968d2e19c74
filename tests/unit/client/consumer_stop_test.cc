// What makes a consumer stop: stop(), tasks_max, wait_max and its destructor.
#include "tests/unit/client/consumer_rig.h"

namespace baton::client {
namespace {

TEST_CASE("stop with kFinish releases what was not started and lets the handler end the rest") {
  ConsumerWorld world;
  ConsumerOptions options = options_for(1);
  options.prefetch_max = 3;
  world.start_attached(options);
  CHECK(total(world.manager().expect(v1::DEMAND)) == 1);
  // The two tasks beyond the demand are buffered.
  deliver(world.greeted, 1, {{1, 71}, {2, 72}, {3, 73}});
  world.await_claims(1);

  world.consumer->stop(Consumer::StopMode::kFinish);

  const Received released = world.manager().expect(v1::OPERATIONS);
  const auto message = released.as<v1::Operations>();
  REQUIRE(message.operation_size() == 2);
  CHECK(message.operation(0).kind() == v1::RELEASE);
  CHECK_FALSE(message.operation(0).started());
  CHECK_FALSE(message.operation(0).wants_next());
  released.answer(v1::OPERATIONS_DONE, done(released));
  world.manager().expect(v1::END_WAIT);
  world.run_for(3s);
  CHECK_FALSE(world.handler.summary.has_value());

  world.claim().ack("", world.handler.keep());
  const Received ack = world.manager().expect(v1::OPERATIONS);
  CHECK(ack.as<v1::Operations>().operation(0).kind() == v1::ACK);
  ack.answer(v1::OPERATIONS_DONE, done(ack));
  world.await_end();
  CHECK(world.handler.summary->end == ConsumerEnd::kStopped);
  CHECK(world.handler.summary->handled == 1);
  CHECK(world.handler.answers.size() == 1);
}

TEST_CASE("stop with kRelease gives back what the handler has") {
  ConsumerWorld world;
  world.start_with_task(options_for(2));
  world.consumer->stop(Consumer::StopMode::kRelease);

  const Received released = world.manager().expect(v1::OPERATIONS);
  CHECK(released.as<v1::Operations>().operation(0).kind() == v1::RELEASE);
  CHECK(released.as<v1::Operations>().operation(0).started());
  released.answer(v1::OPERATIONS_DONE, done(released));
  const Received end = world.manager().expect(v1::END_WAIT);
  // A task that arrives while the line ends is given back too.
  deliver(world.greeted, 1, {{2, 72}});
  const Received crossed = world.manager().expect(v1::OPERATIONS);
  CHECK(crossed.as<v1::Operations>().operation(0).token() == 72);
  crossed.answer(v1::OPERATIONS_DONE, done(crossed));
  CHECK_FALSE(world.handler.summary.has_value());
  v1::WaitEnded ended;
  ended.set_line(1);
  end.answer(v1::WAIT_ENDED, ended);
  world.await_end();
  CHECK(world.handler.claims.size() == 1);

  world.claim().ack("", world.handler.keep());
  world.await_answers(1);
  CHECK(world.handler.answers[0].status.code() == ErrorCode::kConflict);
}

TEST_CASE("operations that stay unanswered for the patience of stop() fail with unavailable") {
  ConsumerWorld world;
  world.start_with_task();
  world.claim().ack("", world.handler.keep());
  world.manager().expect(v1::OPERATIONS);
  const MonoTime before = world.now();
  world.consumer->stop(Consumer::StopMode::kFinish, 2s);
  world.await_end();
  CHECK(world.now() - before >= 2s);
  CHECK(world.now() - before < 3s);
  REQUIRE(world.handler.answers.size() == 1);
  CHECK(world.handler.answers[0].status.code() == ErrorCode::kUnavailable);
}

TEST_CASE("tasks_max caps the credit, and the consumer ends when the last one is answered") {
  ConsumerWorld world;
  ConsumerOptions options = options_for(2);
  options.tasks_max = 3;
  world.start_attached(options);
  CHECK(total(world.manager().expect(v1::DEMAND)) == 2);
  deliver(world.greeted, 1, {{1, 71}, {2, 72}});
  world.await_claims(2);
  world.claim(0).ack();
  const Received first = world.manager().expect(v1::OPERATIONS);
  CHECK(first.as<v1::Operations>().operation(0).wants_next());
  first.answer(v1::OPERATIONS_DONE, done(first));
  world.claim(1).nack("failed");
  const Received second = world.manager().expect(v1::OPERATIONS);
  CHECK_FALSE(second.as<v1::Operations>().operation(0).wants_next());
  second.answer(v1::OPERATIONS_DONE, done(second));
  deliver(world.greeted, 1, {{3, 73}});
  world.await_claims(3);
  world.claim(2).ack();
  const Received third = world.manager().expect(v1::OPERATIONS);
  CHECK_FALSE(third.as<v1::Operations>().operation(0).wants_next());
  third.answer(v1::OPERATIONS_DONE, done(third));
  world.await_end();
  CHECK(world.handler.summary->end == ConsumerEnd::kTasksMax);
  CHECK(world.handler.summary->handled == 3);
  CHECK_FALSE(world.manager().has(v1::DEMAND));
}

TEST_CASE("a task that was lost before the handler got it does not count towards tasks_max") {
  ConsumerWorld world;
  ConsumerOptions options = options_for(1);
  options.tasks_max = 2;
  world.start_attached(options);
  world.manager().expect(v1::DEMAND);
  deliver(world.greeted, 1, {{1, 71}, {2, 72}});
  world.await_claims(1);
  world.manager().drop_connections();
  const Received second = attach(world.manager(), {71});
  Received operations = world.manager().expect(v1::OPERATIONS);
  CHECK(operations.as<v1::Operations>().operation(0).token() == 72);  // given back unseen
  operations.answer(v1::OPERATIONS_DONE, done(operations, v1::CLAIM_SUPERSEDED));
  CHECK(world.handler.superseded.empty());
  world.claim(0).ack();
  answer_operation(world.manager());
  CHECK(total(world.manager().expect(v1::DEMAND)) == 1);
  CHECK_FALSE(world.handler.summary.has_value());

  deliver(second, 2, {{1, 73}});
  world.await_claims(2);
  world.claim(1).ack();
  answer_operation(world.manager());
  world.await_end();
  CHECK(world.handler.summary->handled == 2);
}

TEST_CASE("the next task that an ack asked for is given back when the consumer stops meanwhile") {
  ConsumerWorld world;
  world.start_with_task();
  world.claim().ack();
  Received operations = world.manager().expect(v1::OPERATIONS);
  CHECK(operations.as<v1::Operations>().operation(0).wants_next());
  world.consumer->stop(Consumer::StopMode::kFinish);
  const Received end = world.manager().expect(v1::END_WAIT);
  operations.answer(v1::OPERATIONS_DONE, done(operations));
  world.run_for(100ms);
  CHECK_FALSE(world.handler.summary.has_value());

  deliver(world.greeted, 1, {{2, 72}});
  operations = world.manager().expect(v1::OPERATIONS);
  CHECK(operations.as<v1::Operations>().operation(0).token() == 72);
  CHECK(operations.as<v1::Operations>().operation(0).kind() == v1::RELEASE);
  operations.answer(v1::OPERATIONS_DONE, done(operations));
  v1::WaitEnded ended;
  ended.set_line(1);
  end.answer(v1::WAIT_ENDED, ended);
  world.await_end();
  CHECK(world.handler.claims.size() == 1);
}

TEST_CASE("an idle consumer ends after wait_max, which runs only while a slot is free") {
  ConsumerWorld world;
  ConsumerOptions options = options_for(1);
  options.wait_max = 2s;
  world.start_attached(options);
  world.manager().expect(v1::DEMAND);
  world.run_for(1s);
  deliver(world.greeted, 1, {{1, 71}});
  world.await_claims(1);
  const Received heartbeat = world.manager().expect(v1::HEARTBEAT);
  heartbeat.answer(v1::HEARTBEAT_DONE, v1::HeartbeatDone());
  world.run_for(5s);
  CHECK_FALSE(world.handler.summary.has_value());

  world.claim().ack();
  answer_operation(world.manager());
  const MonoTime free = world.now();
  const Received end = world.manager().expect(v1::END_WAIT);
  CHECK(world.now() - free >= 2s);
  CHECK(world.now() - free < 2500ms);
  v1::WaitEnded ended;
  ended.set_line(1);
  end.answer(v1::WAIT_ENDED, ended);
  world.await_end();
  CHECK(world.handler.summary->end == ConsumerEnd::kNothingCame);
  CHECK(world.handler.summary->status.ok());
}

TEST_CASE("a wait_max of zero still gives a ready task time to arrive") {
  ConsumerWorld world;
  ConsumerOptions options = options_for(1);
  options.wait_max = Duration(0);
  const MonoTime began = world.now();
  world.start_attached(options);
  world.run_for(100ms);
  deliver(world.greeted, 1, {{1, 71}});
  world.await_claims(1);
  world.claim().ack();
  answer_operation(world.manager());
  world.manager().expect(v1::END_WAIT).answer(v1::WAIT_ENDED, v1::WaitEnded());
  world.await_end();
  CHECK(world.handler.summary->end == ConsumerEnd::kNothingCame);
  CHECK(world.now() - began < 2s);
}

TEST_CASE("a slow attach does not use up the time that a ready task has to arrive") {
  ConsumerWorld world;
  ConsumerOptions options = options_for(1);
  options.wait_max = Duration(0);
  world.start(options);
  const Received request = world.manager().expect(v1::ATTACH);
  world.run_for(GENERATE(450ms, 1500ms));
  request.answer(v1::ATTACHED, attached(request, {}));
  world.run_for(100ms);
  deliver(request, 1, {{1, 71}});
  world.run_for(100ms);
  CHECK(world.handler.claims.size() == 1);
}

TEST_CASE("a wait that ends without a connection reports unavailable") {
  ConsumerWorld world;
  world.manager().stop_listening();
  ConsumerOptions options = options_for(1);
  options.wait_max = 2s;
  world.start(options);
  world.await_end();
  CHECK(world.handler.summary->end == ConsumerEnd::kNothingCame);
  CHECK(world.handler.summary->status.code() == ErrorCode::kUnavailable);
}

TEST_CASE("a wait whose END_WAIT is unanswered ends soon and reports unavailable") {
  ConsumerWorld world;
  ConsumerOptions options = options_for(1);
  options.wait_max = 2s;
  world.start_attached(options);
  world.manager().expect(v1::DEMAND);
  world.manager().expect(v1::END_WAIT);  // its manager has lost the center, and does not answer
  const MonoTime over = world.now();
  world.await_end();
  CHECK(world.now() - over < 6s);
  CHECK(world.handler.summary->end == ConsumerEnd::kNothingCame);
  CHECK(world.handler.summary->status.code() == ErrorCode::kUnavailable);
}

TEST_CASE("waiting for one task names it and ends with it") {
  ConsumerWorld world;
  ConsumerOptions options = options_for(4);
  options.task = TaskId(1071);
  world.start_attached(options);
  const auto demand = world.manager().expect(v1::DEMAND).as<v1::Demand>();
  CHECK(demand.task() == 1071);
  CHECK(demand.total() == 1);
  deliver(world.greeted, 1, {{1, 71}});
  world.await_claims(1);
  world.claim().ack();
  answer_operation(world.manager());
  world.await_end();
  CHECK(world.handler.summary->end == ConsumerEnd::kTasksMax);
}

TEST_CASE("a consumer may be destroyed inside its own handler") {
  ClientWorld world;
  std::unique_ptr<Consumer> consumer;
  int calls = 0;
  ConsumerHandlers handlers;
  handlers.on_task = [&](const Claim&) {
    ++calls;
    consumer.reset();
  };
  auto made = world.client().make_consumer(options_for(2), handlers);
  REQUIRE(made.ok());
  consumer = std::move(made).value();
  const Received greeted = attach(world.manager());
  deliver(greeted, 1, {{1, 71}, {2, 72}});
  world.run_until([&] { return calls > 0; });
  world.run_for(1s);
  CHECK(calls == 1);
  CHECK(world.manager().connections() == 0);
}

}  // namespace
}  // namespace baton::client
