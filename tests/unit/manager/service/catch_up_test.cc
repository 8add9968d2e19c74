// Tests how a copy fetches the stretches that Raft cannot send, and the records that are damaged.
#include <string>
#include <vector>

#include "manager/storage/topics/topic_log.h"
#include "tests/unit/manager/service/cluster_world.h"

namespace catch_up_test {

using namespace baton;
using namespace baton::manager;
using namespace std::chrono_literals;

// The copy under test is that of `follower`.
struct World : ClusterWorld {
  explicit World(bool compact = false, const ManagerOptions& options = {})
      : ClusterWorld(3, options) {
    create_topic(compact);
    founder = leader();
    std::vector<std::string> others{"m1", "m2", "m3"};
    std::erase(others, founder);
    follower = others[0];
    third = others[1];
  }

  // Gives each event a stretch of its own.
  void publish_stretches(const std::vector<std::string>& texts) {
    for (const std::string& text : texts) publish({{.payload = padded(text), .entity = text}});
  }
  // For a second the leader has the missed entries in memory, and Raft could still send them.
  void start_follower_late() {
    run_for(1500ms);
    start(follower);
  }
  void until_has(const std::string& name, std::uint64_t offset) {
    until([&] {
      return parts(name).logs.stored(topic_shard()) != nullptr &&
             log(name).next_offset() > Offset(offset);
    });
  }
  void until_logged(const std::string& event) {
    until([&] { return logger(follower).has(event); }, 10ms);
  }
  std::string read(std::uint64_t offset) {
    return text_of(await<LogStore::Tasks>([&](auto done) {
                     log(follower).read_tasks({Offset(offset)}, 1, done);
                   }).front());
  }
  // Flips a bit of that event's payload on the manager's disk.
  void damage(const std::string& name, const std::string& text) {
    int flipped = 0;
    for (const auto& [path, file] : disk(name).disk().files()) {
      const std::size_t at = file->data.find(padded(text));
      if (at == std::string::npos) continue;
      file->data[at] ^= 1;
      ++flipped;
    }
    REQUIRE(flipped > 0);
  }

  std::string founder;
  std::string follower;
  std::string third;
};

TEST_CASE("a copy fetches whole and collected stretches, and then follows by Raft again") {
  World world;
  world.kill(world.follower);
  world.publish_stretches({"whole"});
  world.publish({{"garbage"}, {World::padded("survivor")}});
  // Raft sends no closed stretch from before its leader's start.
  for (const std::string& name : {world.third, world.founder}) {
    world.collect(world.log(name), Offset(2), {Offset(3)});
    world.kill(name);
    world.start(name);
  }
  world.start(world.follower);
  world.until_logged("caught up by transfer");
  world.publish({{"later"}});
  world.until_has(world.follower, 4);
  CHECK(world.read(1) == "whole");
  CHECK(world.read(2) == "not_found");
  CHECK(world.read(3) == "survivor");
  CHECK(world.read(4) == "later");
}

TEST_CASE("a collected stretch that is larger than a part arrives whole") {
  World world;
  world.kill(world.follower);
  const std::string padding(600'000, '.');
  world.publish({{"a" + padding}, {"b" + padding}, {"c"}});
  world.collect(world.log(world.founder), Offset(1), {Offset(1), Offset(2), Offset(3)});
  world.start_follower_late();
  world.until_logged("caught up by transfer");
  CHECK(world.read(1) == "a");
  CHECK(world.read(2) == "b");
  CHECK(world.read(3) == "c");
  CHECK_FALSE(world.logger(world.follower).has("record repaired"));
}

TEST_CASE("a transfer that is interrupted continues") {
  World world;
  world.kill(world.follower);
  const std::vector<std::string> texts{"a", "b", "c", "d"};
  world.publish_stretches(texts);
  for (Offset offset(1); offset <= Offset(4); offset = offset.next()) {
    world.collect(world.log(world.founder), offset, {offset});
    world.collect(world.log(world.third), offset, {offset});
  }
  world.start_follower_late();
  world.until_has(world.follower, 1);
  REQUIRE(world.log(world.follower).next_offset() < Offset(4));
  SECTION("after a restart") {
    world.kill(world.follower);
    world.start(world.follower);
  }
  SECTION("at the next leader, which needs this copy's vote") { world.kill(world.founder); }
  world.until_has(world.follower, 4);
  for (std::size_t i = 0; i < texts.size(); ++i) CHECK(world.read(i + 1) == texts[i]);
}

TEST_CASE("a copy that has missed an expired tombstone is erased and fetched anew") {
  ManagerOptions options;
  options.tombstone_life = 100ms;
  World world(/*compact=*/true, options);
  world.publish_stretches({"deleted", "kept"});
  world.until_has(world.follower, 2);
  world.kill(world.follower);
  world.publish({{.entity = "deleted", .deleted = true}});
  world.publish_stretches({"later"});
  world.until([&] { return world.log(world.founder).swept_to() > Offset(3); });
  world.start(world.follower);
  world.until_logged("copy deleted");
  world.until_has(world.follower, 4);
  CHECK(world.read(1) == "not_found");
  CHECK(world.read(2) == "kept");
}

TEST_CASE("a bound that is not committed does not keep a new leader from filling its majority") {
  World world(/*compact=*/true);
  world.kill(world.follower);
  world.publish({{.entity = "a"}, {.payload = World::padded("survivor"), .entity = "a"}});
  world.collect(world.log(world.founder), Offset(1), {Offset(2)});
  world.run_for(1500ms);
  world.kill(world.third);
  world.parts(world.founder)
      .shard_copies.leading(world.topic_shard())
      ->append_result(record_of(world.topic_shard(), {.tombstones_from = Offset(3)}));
  world.run_for(100ms);
  world.kill(world.founder);
  world.start(world.founder);
  world.start(world.follower);
  world.publish({{.payload = "later", .entity = "b"}});
  world.until_has(world.follower, 3);
  CHECK(world.read(2) == "survivor");
}

TEST_CASE("a copy that is filled stores no bound below that of the stretches which it is sent") {
  ManagerOptions options;
  options.tombstone_life = 100ms;
  World world(/*compact=*/true, options);
  world.run_for(2s);
  world.kill(world.follower);
  world.publish_stretches({"deleted", "kept"});
  world.publish({{.entity = "deleted", .deleted = true}});
  world.publish_stretches({"later"});
  world.until([&] { return world.log(world.founder).swept_to() > Offset(3); });
  world.start_follower_late();
  world.until_has(world.follower, 0);
  world.until([&] { return bool(world.log(world.follower).sweep_bound()); });
  CHECK(world.log(world.follower).sweep_bound() > Offset(3));
}

TEST_CASE("a copy finishes a sweep that a crash has cut short, even without a leader") {
  ManagerOptions options;
  options.tombstone_life = 100ms;
  World world(/*compact=*/true, options);
  world.publish_stretches({"deleted", "kept"});
  world.publish({{.entity = "deleted", .deleted = true}});
  world.publish_stretches({"later"});
  world.until([&] { return world.log(world.follower).sweep_bound() > Offset(3); }, 10us);
  for (const char* name : {"m1", "m2", "m3"}) world.kill(name);
  world.start(world.follower);
  world.until_has(world.follower, 4);
  REQUIRE(bounds_of(world.log(world.follower)).tombstones_from <= Offset(3));
  REQUIRE(world.log(world.follower).swept_to() <= Offset(3));
  world.until([&] { return world.log(world.follower).swept_to() > Offset(3); });
  CHECK(world.read(3) == "not_found");
}

TEST_CASE("a damaged record is fetched from whichever copy has it intact, while the read waits") {
  World world;
  world.publish_stretches({"a", "b", "c"});
  world.until_has(world.follower, 3);
  world.until_has(world.third, 3);
  world.damage(world.follower, "a");
  world.damage(world.third, "a");
  CHECK(world.read(1) == "a");
  world.damage(world.follower, "b");
  world.kill(world.founder);
  CHECK(world.read(2) == "b");
  CHECK(world.logger(world.follower).has("record repaired"));
}

TEST_CASE("a damaged record is lost only when every other copy has answered without it") {
  World world;
  world.publish_stretches({"a", "b", "c"});
  world.until_has(world.follower, 3);
  world.until_has(world.third, 3);
  world.kill(world.third);
  for (const char* name : {"m1", "m2", "m3"}) world.damage(name, "a");
  CHECK(world.read(1) == "unavailable");
  world.start(world.third);
  world.until([&] { return world.read(1) != "unavailable"; }, 50ms);
  CHECK(world.read(1) == "data_loss");
}

TEST_CASE("a damaged event that the other copies have collected is no loss") {
  World world;
  world.publish_stretches({"a", "b"});
  world.until_has(world.follower, 2);
  world.collect(world.log(world.founder), Offset(1), {});
  world.collect(world.log(world.third), Offset(1), {});
  world.damage(world.follower, "a");
  CHECK(world.read(1) == "not_found");
}

}  // namespace catch_up_test
