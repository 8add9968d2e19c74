// The verbs about copies against a fake manager.
#include <catch2/catch.hpp>

#include "common/base/features.h"
#include "tests/unit/commands/fake_cluster.h"
#include "tests/unit/commands/printed_text.h"

namespace baton::commands::shard_test {
namespace {

// Shard `id` is led by a, and has voters at a, b and c.
v1::ShardInfo shard_of(std::uint32_t id, v1::CenterState state_of_c = v1::CENTER_UP) {
  v1::ShardInfo shard;
  shard.set_shard(id);
  shard.set_leader("a");
  shard.set_state(state_of_c == v1::CENTER_UP ? v1::SHARD_OK : v1::SHARD_DEGRADED);
  for (const std::string name : {"a", "b", "c"}) {
    v1::CopyInfo& copy = *shard.add_copy();
    copy.set_manager(name);
    copy.set_role(name == "a" ? v1::CENTER_LEADER : v1::CENTER_VOTER);
    copy.set_state(name == "c" ? state_of_c : v1::CENTER_UP);
    copy.set_lag(copy.state() == v1::CENTER_UP ? 0 : 12);
  }
  return shard;
}

// Lists one shard to a page. REQUIRES: their ids are 1, 2 and so on.
void serve(FakeCluster& cluster, const std::vector<v1::ShardInfo>& shards) {
  cluster.features = {std::string(kCopies)};
  cluster.on_query = [shards](const v1::Query& query) {
    v1::Answer answer;
    if (query.has_shard_list()) {
      const std::uint32_t after = query.shard_list().after();
      *answer.mutable_shards()->add_shard() = shards.at(after);
      if (after + 1 < shards.size()) answer.mutable_shards()->set_next(after + 1);
    } else if (query.has_manager_list()) {
      for (const char* name : {"a", "b", "c"})
        answer.mutable_managers()->add_manager()->set_name(name);
    } else if (query.shard_recover().shard() == 1) {
      answer.set_code(v1::CONFLICT);
    } else {
      answer.mutable_recovery()->set_shard(query.shard_recover().shard());
      answer.mutable_recovery()->set_manager("b");
      answer.mutable_recovery()->set_missing(7);
    }
    return answer;
  };
}

std::vector<bool> dry_runs(const FakeCluster& cluster) {
  std::vector<bool> asked;
  for (const v1::Query& query : cluster.queries()) asked.push_back(query.shard_recover().dry_run());
  return asked;
}

TEST_CASE("shard ls reads every page, and its table tells what is unusual about a copy") {
  FakeCluster cluster;
  serve(cluster, {shard_of(1), shard_of(2, v1::CENTER_BEHIND)});

  const std::vector<Json> rows = lines(run_baton({"shard", "ls", "-o", "jsonl"}, &cluster).out);
  REQUIRE(rows.size() == 2);
  CHECK(rows[0]["owner"].is_null());
  CHECK(rows[1]["state"] == "degraded");
  CHECK(rows[1]["copies"][2].dump() ==
        R"({"manager":"c","role":"voter","state":"behind","lag":12})");
  CHECK(has(run_baton({"shard", "ls"}, &cluster).out, "a,b,c(behind,lag=12)\n"));
}

TEST_CASE("manager can-stop counts only voters that are up, and names the shards") {
  FakeCluster cluster;
  v1::ShardInfo growing = shard_of(3);
  growing.mutable_copy(2)->set_role(v1::CENTER_STANDBY);
  serve(cluster, {shard_of(1), shard_of(2, v1::CENTER_BEHIND), growing});

  const Ran refused = run_baton({"manager", "can-stop", "b"}, &cluster);
  CHECK(refused.code == 4);
  CHECK(has(refused.err, "without b, shards 2, 3 would be unavailable"));
  CHECK(has(refused.err, "c is behind"));
  CHECK(run_baton({"manager", "can-stop", "c"}, &cluster).code == 0);
  CHECK(run_baton({"manager", "can-stop", "d"}, &cluster).code == 3);
}

TEST_CASE("manager can-stop counts on a slow disk, but not on a full one or a broken link") {
  const std::string problem = GENERATE("disk slow", "disk full", "cannot reach b");
  FakeCluster cluster;
  v1::ShardInfo shard = shard_of(1);
  v1::Health& health = *shard.mutable_copy(2)->mutable_health();
  health.set_disk_slow(problem == "disk slow");
  health.set_disk_full(problem == "disk full");
  if (problem == "cannot reach b") health.add_cannot_reach("b");
  serve(cluster, {shard});

  const Ran asked = run_baton({"manager", "can-stop", "a"}, &cluster);
  CHECK(asked.code == (health.disk_slow() ? 0 : 4));
  CHECK(has(asked.err, health.disk_slow() ? "a can stop" : "c: " + problem));
  CHECK(run_baton({"manager", "can-stop", "c"}, &cluster).code == 0);
  CHECK(has(run_baton({"shard", "ls"}, &cluster).out, "a,b,c(" + problem + ")\n"));
}

TEST_CASE("shard recover says what may be lost, and changes nothing unless it is confirmed") {
  FakeCluster cluster;
  serve(cluster, {});

  const Ran foreseen = run_baton({"shard", "recover", "2", "--dry-run"}, &cluster);
  CHECK(foreseen.code == 0);
  CHECK(has(foreseen.err, "lacks 7 known tasks"));
  CHECK(has(foreseen.err, "confirmed in the last moment"));
  CHECK(run_baton({"shard", "recover", "2"}, &cluster).code == 2);
  CHECK(run_baton({"shard", "recover", "1", "--yes"}, &cluster).code == 4);
  CHECK(dry_runs(cluster) == std::vector{true, true, true});

  CHECK(run_baton({"shard", "recover", "2", "--yes"}, &cluster).code == 0);
  CHECK(dry_runs(cluster) == std::vector{true, true, true, true, false});
}

TEST_CASE("center set sends only 1 or 3, and only to a manager that knows copies") {
  const FakeCluster older;
  CHECK(run_baton({"center", "set"}, &older).code == 2);
  CHECK(run_baton({"center", "set", "--replicas", "2"}, &older).code == 2);
  CHECK(run_baton({"center", "set", "--replicas", "3"}, &older).code == 1);
  CHECK(older.queries().empty());
}

}  // namespace
}  // namespace baton::commands::shard_test
