// Tests which copy m3 reads, and believes, when it needs a record of the shard that m1 leads.
#include <string>
#include <string_view>

#include "tests/unit/manager/service/cluster_world.h"

namespace record_source_test {

using namespace baton;
using namespace baton::manager;

struct World : ClusterWorld {
  World() : ClusterWorld(3) {
    until([this] { return parts("m3").peer_links.reachable_holders(shard).size() == 2; });
  }

  PayloadLog& copy_at(const std::string& name) { return *parts(name).logs.stored(shard); }
  // Commits a task in a stretch of its own.
  Offset append(const std::string& text) {
    const std::string payload = padded(text);
    const std::string_view view = payload;
    TaskAttributes attributes;
    attributes.queue = "mail";
    const Offset offset = parts("m1").logs.writer().append_tasks(attributes, {&view, 1}).first;
    until([&] { return copy_at("m1").next_offset() > offset; });
    return offset;
  }
  std::string fetch(Offset offset) {
    return text_of(await<Result<StoredTask>>(
        [&](auto done) { parts("m3").records.fetch_task(TaskId(shard, offset), done); }));
  }

  const ShardId shard = parts("m1").logs.active()->shard();
};

TEST_CASE("a manager that reaches no other reads its own copy, and gives up on what that lacks") {
  World world;
  const Offset before = world.append("before");
  world.until([&] { return world.copy_at("m3").next_offset() > before; });
  world.network.partition("m3", "m1");
  world.network.partition("m3", "m2");
  const Offset after = world.append("after");
  CHECK(world.fetch(before) == "before");
  CHECK(world.fetch(after) == "unavailable");
}

TEST_CASE("a manager that does not reach the leader reads tasks and results from another copy") {
  World world;
  world.network.partition("m3", "m1");
  CHECK(world.fetch(world.append("first")) == "first");
  // By now m3 asks m2 at once, which hears of this commit only with the next heartbeat.
  CHECK(world.fetch(world.append("second")) == "second");

  ResultRecordId id{TaskId(world.shard, Offset(1)), Token(7), RecordKind::kResult, {}};
  id.lsn = world.parts("m1").logs.writer().append_result({id.task, id.token, id.kind, "result"});
  const auto result = world.await<Result<ResultContent>>(
      [&](auto done) { world.parts("m3").records.fetch_result(world.shard, id, done); });
  REQUIRE(result.ok());
  CHECK(result.value().bytes == "result");
}

TEST_CASE("only the leader is believed when it says that a record is gone") {
  World world;
  const Offset gone_at_leader = world.append("a");
  const Offset gone_here = world.append("b");
  const Offset gone_at_followers = world.append("c");
  world.collect(world.copy_at("m1"), gone_at_leader, {});
  world.collect(world.copy_at("m3"), gone_here, {});
  world.collect(world.copy_at("m2"), gone_at_followers, {});
  world.collect(world.copy_at("m3"), gone_at_followers, {});
  CHECK(world.fetch(gone_at_leader) == "not_found");
  world.network.partition("m3", "m1");
  CHECK(world.fetch(gone_here) == "b");
  CHECK(world.fetch(gone_at_followers) == "unavailable");
}

}  // namespace record_source_test
