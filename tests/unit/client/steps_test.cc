// How the steps of producers and consumers follow the load.
#include "client/consumer/prefetch.h"
#include "client/gathering.h"
#include "client/producer/flight_limit.h"
#include "tests/unit/client/consumer_rig.h"

namespace baton::client {
namespace {

TEST_CASE("the flight limit halves once per slow round trip and grows with timely confirms") {
  FlightLimit limit;
  limit.confirmed(100, MonoTime(0ms), MonoTime(1ms));
  CHECK(limit.tasks() == kProducerWindow);
  limit.confirmed(100, MonoTime(1ms), MonoTime(200ms));
  limit.confirmed(100, MonoTime(2ms), MonoTime(201ms));
  CHECK(limit.tasks() == 512);
  limit.confirmed(100, MonoTime(200ms), MonoTime(400ms));
  CHECK(limit.tasks() == 256);
  limit.confirmed(100, MonoTime(400ms), MonoTime(410ms));
  CHECK(limit.tasks() == 356);
}

TEST_CASE("the flight limit recovers if the latency does not depend on it") {
  FlightLimit limit;
  limit.confirmed(1, MonoTime(0ms), MonoTime(1ms));
  std::vector<std::size_t> limits;
  for (MonoTime now(1s); limits.size() < 9; now += 1s) {
    limit.confirmed(limit.tasks(), now, now + 1s);
    limits.push_back(limit.tasks());
  }
  CHECK(limits == std::vector<std::size_t>{512, 256, 128, 64, 64, 128, 256, 512, 1024});
}

TEST_CASE("a producer sends fewer tasks to a manager that has become slow, and all to the next") {
  ClientWorld world;
  const auto producer = world.client().make_producer();
  for (int i = 0; i < 4000; ++i) producer->produce("q", "x", ProduceCallback());
  for (const Millis latency : {0ms, 500ms}) {
    const Received request = world.manager().expect(v1::PRODUCE);
    CHECK(request.payload.size() == 1024);
    world.run_for(latency);
    request.answer(v1::PRODUCED, stored(request, 1, 1));
  }
  CHECK(world.manager().expect(v1::PRODUCE).payload.size() == 512);
  world.manager().drop_connections();
  for (int i = 0; i < 2; ++i) CHECK(world.manager().expect(v1::PRODUCE).payload.size() == 512);
}

TEST_CASE("tasks and acks leave at once, and gather only behind a row of recent requests") {
  constexpr std::size_t kCount = kRequestsBeforeGathering + 3;
  ConsumerWorld world;
  const auto producer = world.client().make_producer();
  world.start_attached(options_for(kCount));
  for (std::uint64_t i = 1; i <= kCount; ++i) deliver(world.greeted, 1, {{i, i}});
  world.run_for(1s);
  for (std::size_t i = 1; i <= kCount; ++i) {
    producer->produce("q", "x", ProduceCallback());
    world.claim(i - 1).ack();
    world.run_for(200us);
    CHECK(world.client().metrics().produce_requests == std::min(i, kRequestsBeforeGathering));
  }
  world.run_for(100ms);  // without any answer
  CHECK(world.manager().count(v1::PRODUCE) == kRequestsBeforeGathering + 1);
  CHECK(world.manager().count(v1::OPERATIONS) == kRequestsBeforeGathering + 1);
}

TEST_CASE("a consumer that is destroyed sends the acks that were gathering") {
  constexpr std::size_t kCount = kRequestsBeforeGathering + 1;
  ConsumerWorld world;
  world.start_attached(options_for(kCount));
  for (std::uint64_t i = 1; i <= kCount; ++i) deliver(world.greeted, 1, {{i, i}});
  world.run_for(1s);
  // The later one comes just before the timer that would send them.
  const Duration lifetime = GENERATE(Duration(3ms), kGatheringMax);
  world.context().loop.call_after(lifetime, [&world] { world.consumer.reset(); });
  for (std::size_t i = 0; i < kCount; ++i) {
    world.claim(i).ack();
    world.run_for(200us);
  }
  world.run_for(100ms);
  CHECK(world.manager().count(v1::OPERATIONS) == kCount);
}

TEST_CASE("prefetch is what was finished in the last 100 ms, up to its limit") {
  const std::size_t limit = GENERATE(0U, 30U, 1000U);
  Prefetch prefetch(limit);
  MonoTime now{};
  const auto after_tasks_of = [&](Duration each) {
    for (int i = 0; i < 200; ++i) {
      prefetch.count_finished();
      prefetch.advance(now += each);
    }
    return prefetch.tasks();
  };
  CHECK(after_tasks_of(2ms) == std::min<std::size_t>(limit, 50));
  CHECK(after_tasks_of(20ms) == std::min<std::size_t>(limit, 5));
  CHECK(after_tasks_of(200ms) == 0);
}

TEST_CASE("a handler that becomes slow gives back its prefetched tasks and asks for no others") {
  ConsumerWorld world;
  world.start_with_task({.queues = {"mail"}, .lease = 30s, .prefetch_max = 8, .tasks_max = 3});
  world.claim().ack();
  world.manager().expect(v1::DEMAND);
  answer_operation(world.manager());
  deliver(world.greeted, 1, {{2, 72}, {3, 73}});
  world.run_for(Prefetch::kWaitMax / 2);
  CHECK_FALSE(world.manager().has(v1::OPERATIONS));
  world.run_for(Prefetch::kWaitMax);
  REQUIRE(world.manager().has(v1::OPERATIONS));
  CHECK(answer_operation(world.manager()).ShortDebugString() ==
        "seq: 2 kind: RELEASE task: 1073 token: 73");
  world.run_for(100ms);
  CHECK_FALSE(world.manager().has(v1::DEMAND));
  world.claim(1).ack();
  CHECK(answer_operation(world.manager()).wants_next());  // the third task is still due
}

TEST_CASE(
    "prefetched tasks that are acked at once share a request, and stop() still comes between") {
  ConsumerWorld world;
  const auto on_task = [&](const Claim& claim) {
    claim.ack();
    if (claim.delivery().token == Token(73)) world.consumer->stop(Consumer::StopMode::kFinish);
  };
  world.consumer =
      world.client().make_consumer({.queues = {"mail"}, .prefetch_max = 3}, {on_task}).value();
  attach(world.manager());
  deliver(world.manager().expect(v1::DEMAND), 1, {{1, 71}, {2, 72}, {3, 73}, {4, 74}});
  CHECK(world.manager().expect(v1::OPERATIONS).as<v1::Operations>().operation_size() == 2);
  const auto rest = world.manager().expect(v1::OPERATIONS).as<v1::Operations>();
  REQUIRE(rest.operation_size() == 2);
  CHECK(rest.operation(0).kind() == v1::ACK);
  CHECK(rest.operation(1).kind() == v1::RELEASE);
}

TEST_CASE("a demand that the acks in flight would cancel out waits for their answers") {
  ConsumerWorld world;
  world.start_with_task(options_for(2));
  world.claim().ack();
  const Received ack = world.manager().expect(v1::OPERATIONS);
  v1::Tasks tasks;
  tasks.set_conn_epoch(1);
  tasks.add_died(2);
  ack.push(v1::TASKS, tasks);
  world.run_for(100ms);
  ack.answer(v1::OPERATIONS_DONE, done(ack));
  CHECK(total(world.manager().expect(v1::DEMAND)) == 4);
}

}  // namespace
}  // namespace baton::client
