// How a consumer attaches its session, also after a refusal or a lost connection.
#include "tests/unit/client/consumer_rig.h"

namespace baton::client {
namespace {

TEST_CASE("a consumer's name goes out as UTF-8 of at most 200 bytes, whatever it was") {
  std::string long_name = "x";
  for (int i = 0; i < 100; ++i) long_name += "\xc3\xbc";  // byte 200 splits a character
  const std::vector<std::pair<std::string, std::string>> names = {
      {long_name, long_name.substr(0, 199)},
      {"J\xfcrgen", "J?rgen"},
      {"J\xc3\xbcrgen", "J\xc3\xbcrgen"}};
  for (const auto& [given, told] : names) {
    ConsumerWorld world(1, 1, given);
    world.start();
    CHECK(attach(world.manager()).as<v1::Attach>().consumer() == told);
  }
}

TEST_CASE("a new attach lists the held tokens and subtracts them from the credit") {
  ConsumerWorld world;
  world.start_attached(options_for(3));
  world.manager().expect(v1::DEMAND);
  deliver(world.greeted, 1, {{1, 71}, {2, 72}});
  world.await_claims(2);
  world.claim().ack();
  world.manager().expect(v1::OPERATIONS);  // left unanswered
  world.manager().drop_connections();

  const Received second = world.manager().expect(v1::ATTACH);
  CHECK(second.as<v1::Attach>().conn_epoch() == 2);
  CHECK(second.as<v1::Attach>().session().hi() == world.greeted.as<v1::Attach>().session().hi());
  CHECK(held(second) == std::vector<std::uint64_t>{71, 72});  // an unanswered ack is still held
  second.answer(v1::ATTACHED, attached(second, {71, 72}));

  // window 3 - held 2
  const Received demand = world.manager().expect(v1::DEMAND);
  CHECK(total(demand) == 1);
  const Received again = world.manager().expect(v1::OPERATIONS);
  CHECK(again.as<v1::Operations>().operation(0).seq() == 1);
  again.answer(v1::OPERATIONS_DONE, done(again));
  CHECK(total(world.manager().expect(v1::DEMAND)) == 2);  // + 1 answered
  CHECK(world.handler.superseded.empty());
}

TEST_CASE("with all slots held at attach, no demand is sent until one is freed") {
  ConsumerWorld world;
  world.start_with_task();
  world.manager().drop_connections();
  attach(world.manager(), {71});
  world.run_for(1s);
  CHECK_FALSE(world.manager().has(v1::DEMAND));

  world.claim().ack();
  answer_operation(world.manager());
  CHECK(total(world.manager().expect(v1::DEMAND)) == 1);
}

TEST_CASE("a held token that is not kept is superseded") {
  ConsumerWorld world;
  world.start_attached(options_for(2));
  deliver(world.greeted, 1, {{1, 71}, {2, 72}});
  world.await_claims(2);
  world.manager().drop_connections();
  attach(world.manager(), {72});
  world.run_until([&] { return !world.handler.superseded.empty(); });
  CHECK(world.handler.superseded == std::vector<Token>{Token(71)});
  CHECK(world.claim(0).superseded());
  CHECK_FALSE(world.claim(1).superseded());

  // The late ack fails locally. The claim is released in case the ledger still has it.
  world.claim(0).ack("late", world.handler.keep());
  const auto message = world.manager().expect(v1::OPERATIONS).as<v1::Operations>();
  CHECK(message.operation(0).kind() == v1::RELEASE);
  CHECK(message.operation(0).token() == 71);
  REQUIRE(world.handler.answers.size() == 1);
  CHECK(world.handler.answers[0].status.code() == ErrorCode::kClaimSuperseded);
}

TEST_CASE("deliveries with another conn_epoch or a duplicate number are dropped") {
  ConsumerWorld world;
  world.start_attached(options_for(4));
  world.manager().expect(v1::DEMAND);
  world.manager().drop_connections();
  const Received second = attach(world.manager());
  world.manager().expect(v1::DEMAND);

  deliver(second, 1, {{1, 70}});
  deliver(second, 2, {{1, 71}});
  deliver(second, 2, {{1, 72}});
  deliver(second, 2, {{2, 71}});
  deliver(second, 2, {{3, 73}});

  world.await_claims(2);
  world.run_for(100ms);
  REQUIRE(world.handler.claims.size() == 2);
  CHECK(world.claim(0).delivery().token == Token(71));
  CHECK(world.claim(1).delivery().token == Token(73));
  CHECK(world.client().metrics().deliveries_dropped == 3);
}

TEST_CASE("deliveries before the attach is answered are dropped") {
  ConsumerWorld world;
  world.start();
  const Received request = world.manager().expect(v1::ATTACH);
  deliver(request, 1, {{1, 71}});
  world.run_for(100ms);
  CHECK(world.handler.claims.empty());
}

TEST_CASE("a temporarily refused attach is retried at the other managers, then with a backoff") {
  ConsumerWorld world(2);
  world.start();
  world.manager(1).expect(v1::ATTACH).refuse(v1::UNAVAILABLE);
  world.manager(2).expect(v1::ATTACH).refuse(v1::UNAVAILABLE);
  const Received third = attach(world.manager(1));
  CHECK(third.as<v1::Attach>().conn_epoch() == 3);
  CHECK(total(world.manager(1).expect(v1::DEMAND)) == 1);
}

TEST_CASE("a conn_epoch that is too low is raised above the ledger's") {
  ConsumerWorld world;
  world.start();
  const Received first = world.manager().expect(v1::ATTACH);
  v1::Attached conflict;
  conflict.set_code(v1::CONFLICT);
  conflict.set_conn_epoch(17);
  first.answer(v1::ATTACHED, conflict);
  CHECK(world.manager().expect(v1::ATTACH).as<v1::Attach>().conn_epoch() == 18);
}

TEST_CASE("a session that the ledger has forgotten attaches again") {
  ConsumerWorld world;
  world.start_attached();
  world.run_for(119s);
  CHECK_FALSE(world.manager().has(v1::HEARTBEAT));
  v1::HeartbeatDone unknown;
  unknown.set_code(v1::NOT_FOUND);
  const Received heartbeat = world.manager().expect(v1::HEARTBEAT);  // the idle heartbeat
  CHECK(heartbeat.as<v1::Heartbeat>().token_size() == 0);
  heartbeat.answer(v1::HEARTBEAT_DONE, unknown);
  CHECK(world.manager().expect(v1::ATTACH).as<v1::Attach>().conn_epoch() == 2);
}

TEST_CASE("on_cut_off is called once per outage") {
  ClientWorld world;
  world.manager().stop_listening();
  Handler handler;
  std::vector<Status> told;
  ConsumerHandlers handlers = handler.handlers();
  handlers.on_cut_off = [&](const Status& why) { told.push_back(why); };
  const auto consumer = world.client().make_consumer(options_for(1), handlers);
  REQUIRE(consumer.ok());
  world.run_for(2900ms);
  CHECK(told.empty());
  world.run_for(60s);
  REQUIRE(told.size() == 1);
  CHECK(told[0].code() == ErrorCode::kUnavailable);

  world.manager().listen();
  attach(world.manager());
  world.run_for(60s);
  CHECK(told.size() == 1);
  world.manager().stop_listening();
  world.manager().drop_connections();
  world.run_for(60s);
  CHECK(told.size() == 2);
}

TEST_CASE("goodbye moves the session to another manager with its claims") {
  ConsumerWorld world(2);
  world.start_with_task();
  world.manager(1).say_goodbye();
  CHECK(held(world.manager(2).expect(v1::ATTACH)) == std::vector<std::uint64_t>{71});
}

TEST_CASE("a permanent refusal ends the consumer with its reason") {
  ConsumerWorld world;
  world.start();
  world.manager().expect(v1::ATTACH).refuse(v1::DENIED);
  world.await_end();
  CHECK(world.handler.summary->end == ConsumerEnd::kRefused);
  CHECK(world.handler.summary->status.code() == ErrorCode::kDenied);
}

TEST_CASE("each operation after a permanent refusal fails once with unavailable") {
  ConsumerWorld world;
  world.start_with_task();
  world.manager().drop_connections();
  world.manager().expect(v1::ATTACH).refuse(v1::DENIED);
  world.await_end();

  world.claim().extend(60s, world.handler.keep());
  world.claim().ack("late", world.handler.keep());
  world.run_for(1s);
  REQUIRE(world.handler.answers.size() == 2);
  CHECK(world.handler.answers[0].status.code() == ErrorCode::kUnavailable);
  CHECK(world.handler.answers[1].status.code() == ErrorCode::kUnavailable);
}

}  // namespace
}  // namespace baton::client
