// The verbs about copies against a fake manager.
#include "common/base/features.h"
#include "tests/support/catch.h"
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
        R"({"manager":"c","role":"voter","state":"behind","lag":12,"zone":null,"bytes":0})");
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
  CHECK(has(foreseen.err, "ends is unknown"));
  CHECK(has(foreseen.err, "confirmed later are lost"));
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

TEST_CASE("center set takes off or a duration in range for --repair-after") {
  FakeCluster cluster;
  cluster.features = {std::string(kMoves)};
  cluster.on_query = [](const v1::Query& query) {
    v1::Answer answer;
    answer.mutable_center()->set_repair_after_ms(query.center_set().repair_after_ms());
    return answer;
  };
  const auto set = [&](const char* text) {
    return run_baton({"center", "set", "--repair-after", text}, &cluster);
  };
  for (const char* wrong : {"0", "999ms", "366d", "30", "never"}) CHECK(set(wrong).code == 2);
  CHECK(cluster.queries().empty());

  CHECK(has(set("90m").err, "down for 1h30m"));
  CHECK(has(set("off").err, "repair is off"));
  CHECK(cluster.queries().back().center_set().has_repair_after_ms());
}

TEST_CASE("center set --finished-max checks its range, and says what a lower limit gives up") {
  FakeCluster cluster;
  cluster.features = {std::string(kRetention)};
  cluster.on_query = [](const v1::Query& query) {
    v1::Answer answer;
    answer.mutable_center()->set_finished_kept(30);
    answer.mutable_center()->set_finished_max(query.center_set().finished_max());
    return answer;
  };
  const auto set = [&](const char* text, const char* flag) {
    return run_baton({"center", "set", "--finished-max", text, flag}, &cluster);
  };
  for (const char* wrong : {"0", "-1", "50000001", "many"}) CHECK(set(wrong, "--yes").code == 2);
  CHECK(cluster.queries().empty());

  CHECK(has(set("10", "--dry-run").err, "give up 20 finished tasks"));
  CHECK_FALSE(cluster.queries().back().has_center_set());
  CHECK_FALSE(has(set("50000000", "--yes").err, "give up"));
  CHECK(cluster.queries().back().center_set().finished_max() == 50'000'000);
}

TEST_CASE("shard ls notes moves and shared zones, and a planned move is no problem") {
  FakeCluster cluster;
  v1::ShardInfo shard = shard_of(1);
  shard.set_bytes(1000);
  shard.set_shares_zone(true);
  shard.set_moving_from("a");
  shard.set_moving_to("d");
  v1::CopyInfo& target = *shard.add_copy();
  target.set_manager("d");
  target.set_state(v1::CENTER_BEHIND);
  target.set_bytes(400);
  serve(cluster, {shard});

  CHECK(has(run_baton({"shard", "ls"}, &cluster).out, "moving from a to d (40%), shares a zone\n"));
  CHECK(lines(run_baton({"shard", "ls", "-o", "jsonl"}, &cluster).out).at(0)["problems"].empty());
}

// Manager a is draining, and d could take its copy. The drain ends after `polls` lists of managers.
struct Drain {
  Drain() {
    shard.set_bytes(1536);
    for (const char* name : {"a", "b", "c", "d"}) {
      v1::ManagerInfo& manager = *managers.add_manager();
      manager.set_name(name);
      manager.set_up(true);
      manager.set_room_bytes(4096);
    }
    center.set_replicas(3);
    cluster.features = {std::string(kCopies), std::string(kMoves)};
    cluster.on_query = [this](const v1::Query& query) { return answer_to(query); };
  }

  v1::Answer answer_to(const v1::Query& query) {
    v1::Answer answer;
    if (query.has_center_status()) *answer.mutable_center() = center;
    if (query.has_shard_list()) {
      *answer.mutable_shards()->add_shard() = shard;
      answer.set_code(shard_list_code);
    }
    if (query.has_manager_list()) {
      *answer.mutable_managers() = managers;
      answer.mutable_managers()->mutable_manager(0)->set_drain(polls-- > 0 ? v1::DRAIN_DRAINING
                                                                           : end);
    }
    return answer;
  }

  Ran wait() const { return run_baton({"manager", "drain", "a", "--wait"}, &cluster); }

  v1::ShardInfo shard = shard_of(1);
  v1::ManagerPage managers;
  v1::CenterInfo center;
  v1::ErrorCode shard_list_code = v1::OK;
  int polls = 2;  // The command reads the zones before it begins to wait.
  v1::DrainState end = v1::DRAIN_DRAINED;
  FakeCluster cluster;
};

TEST_CASE("manager drain --wait shows progress, and fails if the drain is cancelled") {
  Drain drain;
  const bool cancelled = GENERATE(false, true);
  if (cancelled) drain.end = v1::DRAIN_NONE;

  const Ran ran = drain.wait();
  CHECK(ran.code == (cancelled ? 4 : 0));
  CHECK(has(ran.err, "1 copy (1.5KiB) left"));
  CHECK(has(ran.err, cancelled ? "was cancelled" : "drained: a"));
}

TEST_CASE("manager drain --wait says once why nothing moves") {
  const std::string why =
      GENERATE("d has no room", "d is down", "c is down", "a backup is running");
  Drain drain;
  drain.polls = 6;
  if (why == "c is down") {
    drain.shard = shard_of(1, v1::CENTER_DOWN);
    drain.shard.set_moving_from("a");
  }
  if (why == "d has no room") drain.managers.mutable_manager(3)->set_room_bytes(1600);
  drain.managers.mutable_manager(3)->set_up(why != "d is down");
  drain.center.set_backup_running(why == "a backup is running");

  const Ran ran = drain.wait();
  CHECK(ran.code == 0);
  CHECK(has(ran.err, why));
  CHECK(ran.err.find("waiting:") == ran.err.rfind("waiting:"));
}

TEST_CASE("manager drain --wait outlasts a cluster that does not answer, but not a refusal") {
  Drain drain;
  drain.shard_list_code = GENERATE(v1::UNAVAILABLE, v1::DENIED);

  const Ran ran = run_baton({"manager", "drain", "a", "--wait", "--timeout", "2s"}, &drain.cluster);
  CHECK(ran.code == (drain.shard_list_code == v1::DENIED ? 7 : 0));
}

TEST_CASE("a drained manager can always stop, and does not count among those that are left") {
  Drain drain;
  drain.polls = 0;
  drain.shard = shard_of(1, v1::CENTER_DOWN);

  CHECK(has(run_baton({"manager", "ls"}, &drain.cluster).out, "4KiB  drained\n"));
  CHECK(run_baton({"manager", "can-stop", "a"}, &drain.cluster).code == 0);
  CHECK(run_baton({"manager", "remove", "a"}, &drain.cluster).err ==
        "removed: the name a is free\n");
  CHECK(has(run_baton({"manager", "remove", "c"}, &drain.cluster).err,
            "fewer managers are left (2)"));
}

}  // namespace
}  // namespace baton::commands::shard_test
