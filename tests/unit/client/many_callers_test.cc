// Tests that callers who share a client do not delay each other.
#include <utility>

#include "client/producer/queue_producers.h"
#include "tests/unit/client/fake_manager.h"

namespace baton::client {
namespace {

TEST_CASE("waits beyond one connection's limit leave room for other queries") {
  ClientWorld world;
  int answers = 0;
  const auto count = [&](const auto&) { ++answers; };
  for (int i = 0; i < 1100; ++i) world.client().admin().wait_task(TaskId(17), 30s, count);
  world.client().admin().center_status(5s, count);
  world.run_for(100ms);
  CHECK(answers == 0);
  CHECK(world.manager().count(v1::QUERY) == 1101);
  CHECK(world.manager().connections() == 3);
}

TEST_CASE("a query that keeps failing does not delay other queries") {
  ClientWorld world;
  world.client().admin().task_result(TaskId(17), 30s, [](const auto&) {});
  for (int i = 0; i < 6; ++i) world.manager().expect(v1::QUERY).refuse(v1::UNAVAILABLE);
  world.run_for(10ms);
  world.client().admin().center_status(5s, [](const auto&) {});
  world.run_for(10ms);
  REQUIRE(world.manager().count(v1::QUERY) == 1);
  CHECK(world.manager().expect(v1::QUERY).as<v1::Query>().has_center_status());
}

TEST_CASE("a full queue delays no other queue, and all its tasks fail with the reason") {
  ClientWorld world;
  QueueProducers producers(world.context().loop, world.client(), {.timeout = 2s});
  std::vector<ErrorCode> codes;
  const auto keep = [&](const ProduceOutcome& outcome) { codes.push_back(outcome.status.code()); };
  const auto is_confirmed = [&](const std::string& queue) {
    producers.produce(queue, "x", {}, keep);
    const Received request = world.manager().expect(v1::PRODUCE);
    request.answer(v1::PRODUCED, stored(request, 17, 1));
    world.run_for(10ms);
    return std::exchange(codes, {}) == std::vector{ErrorCode::kOk};
  };
  producers.produce("full", "a", {}, keep);
  world.manager().expect(v1::PRODUCE).refuse(v1::RETRY_LATER, 60'000);
  world.run_for(10ms);
  producers.produce("full", "b", {}, keep);
  CHECK(is_confirmed("mail"));
  world.run_for(3s);
  CHECK(std::exchange(codes, {}) == std::vector(2, ErrorCode::kRetryLater));
  CHECK(is_confirmed("news"));
  CHECK(world.manager().greeted() == 2);
}

TEST_CASE("producers per queue are bounded in number and in bytes") {
  ClientWorld world;
  QueueProducers producers(world.context().loop, world.client(), {.unresolved_bytes_max = 20});
  std::vector<ErrorCode> codes;
  for (int i = 0; i < 81; ++i) {
    producers.produce("q" + std::to_string(i), "x", {}, [&](const ProduceOutcome& outcome) {
      codes.push_back(outcome.status.code());
    });
  }
  world.run_for(100ms);
  CHECK(world.manager().connections() == 64);
  CHECK(world.manager().count(v1::PRODUCE) == 80);
  CHECK(codes == std::vector{ErrorCode::kRetryLater});
}

}  // namespace
}  // namespace baton::client
