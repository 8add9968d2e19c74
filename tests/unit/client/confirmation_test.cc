// Tests that the library confirms nothing on the strength of a malformed answer.
#include <cstdint>
#include <vector>

#include "proto/topics.pb.h"

#include "client/door/numbered_producer.h"
#include "client/topics.h"
#include "common/base/features.h"
#include "tests/unit/client/fake_manager.h"

namespace baton::client::confirmation_test {

// In a run of two from either of these, one item would get the number 0, which means none.
constexpr std::uint64_t kMissing = 0;
constexpr std::uint64_t kWrapsAround = UINT64_MAX;

TEST_CASE("a producer sends tasks again if their confirmation lacks an id") {
  ClientWorld world(2);
  const auto producer = world.client().make_producer();
  std::vector<TaskId> tasks;
  for (const char* payload : {"a", "b"}) {
    producer->produce("mail", payload,
                      [&](const ProduceOutcome& outcome) { tasks.push_back(outcome.task); });
  }
  const Received first = world.manager(1).expect(v1::PRODUCE);
  first.answer(v1::PRODUCED, stored(first, GENERATE(kMissing, kWrapsAround), 1));

  const Received again = world.manager(2).expect(v1::PRODUCE);
  again.answer(v1::PRODUCED, stored(again, 7, 2));
  world.run_until([&] { return tasks.size() == 2; });
  CHECK(tasks == std::vector{TaskId(7), TaskId(8)});
}

TEST_CASE("the outcome of a door's tasks is unknown if their confirmation lacks an id") {
  ClientWorld world;
  const auto producer = NumberedProducer::open(
      world.context(), {.manager = {"m1", 7101}, .payload_bytes_max = 100, .timeout = 60s});
  std::vector<ProduceState> states;
  const auto record = [&](const ProduceOutcome& outcome) { states.push_back(outcome.state); };
  producer->produce({ProducerId(Uuid{1, 1})},
                    {{1, "mail", "a", {}, record}, {2, "mail", "b", {}, record}});
  const Received request = world.manager().expect(v1::PRODUCE);
  request.answer(v1::PRODUCED, stored(request, GENERATE(kMissing, kWrapsAround), 1));

  world.run_until([&] { return states.size() == 2; });
  CHECK(states == std::vector{ProduceState::kUnknown, ProduceState::kUnknown});
}

TEST_CASE("the outcome of events is unknown if their confirmation lacks an offset") {
  ClientWorld world;
  world.manager().announce(kTopicFrames);
  const auto topics = world.client().open_topics({}).value();
  std::vector<ProduceState> states;
  for (const char* payload : {"a", "b", "c"}) {
    topics->publish("orders", {.payload = payload},
                    [&](const PublishOutcome& outcome) { states.push_back(outcome.state); });
  }
  const Received request = world.manager().expect(v1::TOPIC_REQUEST);
  REQUIRE(request.as<v1::TopicRequest>().publish().event_size() == 3);
  v1::TopicAnswer answer;
  v1::PublishedRun& good = *answer.add_published();
  good.set_count(1);
  good.set_offset(5);
  v1::PublishedRun& bad = *answer.add_published();
  bad.set_count(2);
  bad.set_offset(GENERATE(kMissing, kWrapsAround));
  request.answer(v1::TOPIC_ANSWER, answer);

  world.run_until([&] { return states.size() == 3; });
  CHECK(states ==
        std::vector{ProduceState::kConfirmed, ProduceState::kUnknown, ProduceState::kUnknown});
}

TEST_CASE("an event is not confirmed by an answer that ends in garbage or reports an error") {
  ClientWorld world;
  world.manager().announce(kTopicFrames);
  const auto topics = world.client().open_topics({}).value();
  std::vector<ProduceState> states;
  topics->publish("orders", {.payload = "a"},
                  [&](const PublishOutcome& outcome) { states.push_back(outcome.state); });
  v1::TopicAnswer answer;
  v1::PublishedRun& run = *answer.add_published();
  run.set_count(1);
  run.set_offset(5);
  const bool is_unreadable = GENERATE(true, false);
  if (is_unreadable) {
    answer.set_next("\xff");  // Parsing fails at this last field, which is not UTF-8.
  } else {
    answer.set_code(v1::DENIED);
  }
  world.manager().expect(v1::TOPIC_REQUEST).answer(v1::TOPIC_ANSWER, answer);

  world.run_until([&] { return !states.empty(); });
  CHECK(states == std::vector{is_unreadable ? ProduceState::kUnknown : ProduceState::kFailed});
}

}  // namespace baton::client::confirmation_test
