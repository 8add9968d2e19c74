// Tests what a topic's leader appends and answers for the requests of a publisher.
#include <string>
#include <vector>

#include "tests/unit/manager/service/cluster_world.h"

namespace topic_writer_test {

using namespace baton;
using namespace baton::manager;
using namespace std::chrono_literals;

// Returns the error of the whole request, or in brackets the offset or error of each event.
std::string outcomes(const TopicReply& reply) {
  if (reply.head.code() != v1::OK) return v1::ErrorCode_Name(reply.head.code());
  std::string text;
  for (const v1::PublishedRun& run : reply.head.published()) {
    for (std::uint32_t i = 0; i < run.count(); ++i) {
      if (!text.empty()) text += " ";
      text +=
          run.code() == v1::OK ? std::to_string(run.offset() + i) : v1::ErrorCode_Name(run.code());
      if (run.code() == v1::CONFLICT) text += "@" + std::to_string(run.offset());
    }
  }
  return "[" + text + "]";
}

struct World : ClusterWorld {
  using ClusterWorld::ClusterWorld;

  std::string try_publish(const std::vector<Event>& events) {
    return outcomes(ask(request(events)));
  }
  TopicReply read_all() {
    TopicCall call;
    call.request.mutable_read()->mutable_start()->set_offset(1);
    call.request.mutable_read()->set_limit(100);
    return ask(call);
  }
};

TEST_CASE("events get consecutive offsets, and keep their own subjects and entities") {
  World world(1);
  world.create_topic();
  CHECK(world.try_publish({{"a", "s"}, {"b", "s"}, {"c", "t"}, {"d", "t", "x"}}) == "[1 2 3 4]");
  CHECK(world.try_publish({{"e"}}) == "[5]");
  const TopicReply page = world.read_all();
  REQUIRE(page.payload == "abcde");
  CHECK(page.head.event(1).subject() == "s");
  CHECK(page.head.event(2).subject() == "t");
  CHECK(page.head.event(3).entity() == "x");
}

TEST_CASE("a repeated publish gets its first offsets, also in a later term") {
  World world(1);
  world.create_topic();
  const TopicCall call = world.request({{"a"}, {"b"}});
  CHECK(outcomes(world.ask(call)) == "[1 2]");
  CHECK(outcomes(world.ask(call)) == "[1 2]");
  world.kill("m1");
  world.start("m1");
  CHECK(outcomes(world.ask(call)) == "[1 2]");
  CHECK(world.read_all().payload == "ab");
}

TEST_CASE("a publish that is malformed or reuses a number is refused as a whole") {
  World world(1);
  world.create_topic();
  const TopicCall overtaken = world.request({{"a"}});
  TopicCall changed = world.request({{"b"}});
  REQUIRE(outcomes(world.ask(changed)) == "[1]");
  changed.payload = "c";
  CHECK(outcomes(world.ask(changed)) == "INVALID_ARGUMENT");
  CHECK(outcomes(world.ask(overtaken)) == "INVALID_ARGUMENT");

  TopicCall anonymous = world.request({{"d"}});
  anonymous.request.mutable_publish()->clear_publisher();
  CHECK(outcomes(world.ask(anonymous)) == "INVALID_ARGUMENT");
  CHECK(world.try_publish({}) == "INVALID_ARGUMENT");
  CHECK(world.try_publish(std::vector<World::Event>(kBatchItemsMax + 1)) == "INVALID_ARGUMENT");
  CHECK(world.log("m1").next_offset() == Offset(2));
}

TEST_CASE("an invalid event is refused alone, and takes no offset") {
  ManagerOptions options;
  options.payload_bytes_max = 4;
  World world(1, options);
  SECTION("in a plain topic") {
    world.create_topic();
    CHECK(world.try_publish({{"1234"}, {"12345"}, {"1"}}) == "[1 TOO_LARGE 2]");
    CHECK(world.try_publish({{"a", "no..word"}, {"b"}}) == "[INVALID_ARGUMENT 3]");
    CHECK(world.try_publish({{"a"}, {.deleted = true}}) == "[4 INVALID_ARGUMENT]");
    CHECK(world.try_publish({{"a"}, {.if_offset = 0}}) == "[5 INVALID_ARGUMENT]");
  }
  SECTION("in an entity topic") {
    world.create_topic(/*compact=*/true);
    CHECK(world.try_publish({{.entity = ""}, {.entity = "x"}}) == "[INVALID_ARGUMENT 1]");
    CHECK(world.try_publish({{.payload = "a", .entity = "x", .deleted = true}}) ==
          "[INVALID_ARGUMENT]");
  }
}

TEST_CASE("a condition sees all earlier events, also those of its own request") {
  World world(1);
  world.create_topic(/*compact=*/true);
  const World::Event create{.entity = "x", .if_offset = 0};
  CHECK(world.try_publish({create, create, {.entity = "x", .if_offset = 1}}) == "[1 CONFLICT@1 2]");
  CHECK(world.try_publish({{.entity = "x"}, {.entity = "x"}, create}) == "[3 4 CONFLICT@4]");
  CHECK(world.try_publish({{.entity = "x", .deleted = true}, create}) == "[5 6]");
}

TEST_CASE("a refused event is not stored by a repetition, behind the events that followed it") {
  World world(1);
  world.create_topic(/*compact=*/true);
  const TopicCall call =
      world.request({{.entity = "x", .if_offset = 1}, {.entity = "x", .if_offset = 0}});
  CHECK(outcomes(world.ask(call)) == "[CONFLICT@0 1]");
  // Now the first condition holds, and the second does not.
  CHECK(outcomes(world.ask(call)) == "[CONFLICT@1 1]");
}

TEST_CASE("a leader without a majority confirms neither a repetition nor a new event") {
  World world(3);
  world.create_topic();
  const TopicCall call = world.request({{"a"}});
  REQUIRE(outcomes(world.ask(call)) == "[1]");
  const std::string leader = world.leader();
  for (const char* other : {"m1", "m2", "m3"}) {
    if (other != leader) world.network.partition(leader, other);
  }
  std::vector<TopicReply> replies;
  const auto keep = [&](const TopicReply& reply) { replies.push_back(reply); };
  world.send(call, keep);
  world.send(world.request({{"b"}}), keep);
  world.until([&] { return replies.size() == 2; });
  for (const TopicReply& reply : replies) {
    CHECK(outcomes(reply) == "UNAVAILABLE");
    CHECK(reply.head.uncertain());
  }
}

TEST_CASE("a topic takes no events while its leader's disk is nearly full") {
  World world(1);
  world.create_topic();
  const TopicCall call = world.request({{"a"}});
  world.disk("m1").set_capacity(World::kDiskFreeMin);
  world.parts("m1").disk.look();
  CHECK(outcomes(world.ask(call)) == "RETRY_LATER");
  world.disk("m1").set_capacity(4 * World::kDiskFreeMin);
  world.parts("m1").disk.look();
  CHECK(outcomes(world.ask(call)) == "[1]");
}

TEST_CASE("the time of events follows a step back only if that is over a minute") {
  World world(1);
  world.create_topic();
  const ManagerParts& m1 = world.parts("m1");
  const auto knows_time = [&] {
    const auto told = m1.members.calendar(m1.context.loop.now());
    return told && told->ms < m1.context.loop.wall_now().ms + 1000;
  };
  for (const Millis step : {0s, -40s, -40s}) {
    world.jump_wall(step);
    world.until(knows_time, 50ms);
    world.publish({{"a"}});
  }
  const v1::TopicAnswer page = world.read_all().head;
  REQUIRE(page.event_size() == 3);
  CHECK(page.event(1).wall_ms() == page.event(0).wall_ms());
  CHECK(page.event(2).wall_ms() < page.event(0).wall_ms() - 60'000);
}

}  // namespace topic_writer_test
