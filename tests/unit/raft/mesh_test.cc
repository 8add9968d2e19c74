// What the groups of a daemon share.
#include <algorithm>

#include "tests/support/catch.h"
#include "tests/unit/raft/raft_world.h"

using namespace baton;
using namespace baton::testing;

TEST_CASE("300 idle groups cost no job, no write, no segment and no frame of their own") {
  constexpr Duration kTimeout = 600ms;
  RaftWorld w({.more_groups = 300, .election_timeout = kTimeout});
  const auto all_are_led = [&] {
    return std::ranges::all_of(w.c.process->groups,
                               [](const auto& group) { return bool(group->leader()); });
  };
  for (int i = 0; i < 10 && !all_are_led(); ++i) w.run_for(kTimeout);
  REQUIRE(all_are_led());
  w.scheduler.run_until(15s);  // Log 0 has had entries, and rests by then.
  const RaftProcess& process = *w.a.process;
  const auto work = [&] {
    return process.worker.jobs + process.commits.jobs + w.a.disk->operations();
  };
  const std::uint64_t work_before = work();
  const ServerCounters before = w.b.process->server.counters();
  int frames = 0;
  w.spy = [&](auto&&...) { ++frames; };  // `a` has the first turn, and so leads all groups.

  w.run_for(kTimeout);

  CHECK(work() == work_before);
  CHECK(frames == 2 * RaftMesh::kHeartbeatsPerTimeout);
  const ServerCounters& after = w.b.process->server.counters();
  CHECK(after.frames_out - before.frames_out <= after.frames_in - before.frames_in);
  CHECK(w.a.disk->disk().files().size() < 20);
  CHECK(all_are_led());
}

TEST_CASE("a group that has been idle for a while holds no prepared segment, and goes on") {
  RaftWorld w({.election_timeout = 3s});
  w.commit("entry");
  const std::uint64_t busy = w.a.disk->disk().used_bytes();

  w.run_for(20s);

  CHECK(w.a.disk->disk().used_bytes() < busy);
  w.commit("after the rest");
}

TEST_CASE("entries arrive in order although connections break in the middle of frames") {
  RaftWorld w;

  for (int i = 0; i < 40; ++i) {
    w.append(std::string(500, 'x'));
    i % 2 == 0 ? w.network.cut_one(600) : w.network.half_open_one();
    w.run_for(30ms);
  }
  w.network.heal();
  w.run_for(1s);
  w.commit("last");

  CHECK(w.soon([&] { return w.a.has("last") && w.b.has("last") && w.c.has("last"); }));
}

TEST_CASE("a new peer counts as unreachable only after an attempt has failed") {
  RaftWorld w;
  RaftMesh& mesh = w.a.process->mesh;

  mesh.set_peers({{"new", {parse_address("new:1").value()}}});

  CHECK(mesh.health().cannot_reach().empty());
  CHECK(w.soon([&] { return mesh.health().cannot_reach_size() == 1; }));
}

TEST_CASE("a second process of a name is refused while the first is heard") {
  RaftWorld w;
  RaftMesh& mesh = w.a.process->mesh;
  v1::Hello hello;
  w.b.process->mesh.introduce("a", hello);

  CHECK(mesh.on_hello(1000, hello, "b:1").status().code() == ErrorCode::kDenied);
  w.cut_power(w.b);
  w.run_for(1s);
  CHECK(mesh.on_hello(1000, hello, "b:1").ok());
}

TEST_CASE("a HELLO for another name or of another cluster is refused") {
  RaftWorld w({.voters = 2});
  v1::Hello hello;
  w.b.process->mesh.introduce("c", hello);
  CHECK(w.a.process->mesh.check(hello).code() == ErrorCode::kConflict);

  w.b.process->mesh.set_cluster(ClusterId(Uuid{2, 2}));
  w.b.process->mesh.introduce("a", hello);

  CHECK(w.a.process->mesh.check(hello).message().starts_with("foreign cluster"));
  CHECK(w.soon([&] { return w.leader() == nullptr; }));
  CHECK(w.nobody_leads_for(2s));
}
