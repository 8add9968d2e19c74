// The voters that a commit does not need get their entries later, and elections that need not wait.
#include <algorithm>

#include "tests/support/catch.h"
#include "tests/unit/raft/raft_world.h"

namespace baton::testing::deferred_test {

// Makes `slow` the voter whose entries are deferred.
void slow_down(RaftWorld& w, RaftMachine& slow) {
  slow.process->commits.job_time = 5ms;
  for (int i = 0; i < 10; ++i) {
    w.commit("warm-up " + std::to_string(i));
    w.run_for(60ms);
  }
}

TEST_CASE("the slower follower gets all entries soon, in far fewer frames") {
  RaftWorld w;
  RaftMachine& slow = GENERATE(true, false) ? w.b : w.c;
  slow_down(w, slow);
  int to_slow = 0;
  int to_quick = 0;
  w.spy = [&](const RaftMachine& to, const v1::RaftFrame&, std::size_t payload_bytes) {
    if (payload_bytes > 0) ++(&to == &slow ? to_slow : to_quick);
  };

  for (int i = 0; i < 100; ++i) w.commit(std::to_string(i));

  CHECK(to_quick == 100);
  CHECK(to_slow < 25);
  CHECK(w.soon([&] { return slow.last() == w.a.last(); }, 45ms));
}

TEST_CASE("a commit waits only briefly for a follower whose disk hangs, and only once") {
  RaftWorld w;
  slow_down(w, w.c);
  w.b.process->commits.hold();

  w.append("first");
  CHECK(w.soon([&] { return w.a.has("first"); }, 50ms));
  w.run_for(50ms);
  w.append("second");
  CHECK(w.soon([&] { return w.c.last() == w.a.last(); }, 5ms));
}

TEST_CASE("five voters commit without waiting for a deferred one") {
  RaftWorld w({.voters = 5});

  for (int i = 0; i < 20; ++i) {
    w.append(std::to_string(i));
    const auto has_it = [&](const RaftMachine& machine) { return machine.last() == w.a.last(); };
    CHECK(w.soon([&] { return std::ranges::count_if(w.machines, has_it) >= 3; }, 5ms));
  }
}

TEST_CASE("a deferred voter whose turn is first does not delay the election") {
  RaftWorld w({.election_timeout = 3s});
  slow_down(w, w.b);
  w.commit("last");
  REQUIRE(w.b.last() < w.a.last());

  w.kill(w.a);

  CHECK(w.soon([&] { return w.c.leads(); }, 3000ms / RaftMesh::kHeartbeatsPerTimeout));
  CHECK(w.soon([&] { return w.b.has("last"); }));
}

TEST_CASE("the only voter with the last entry campaigns as soon as it has synced it") {
  RaftWorld w({.election_timeout = 3s});
  slow_down(w, w.c);
  w.b.process->commits.job_time = 200ms;
  w.append("last");
  REQUIRE(w.soon([&] { return w.b.last() == w.a.last(); }));

  w.kill(w.a);

  CHECK(w.soon([&] { return w.b.leads(); }, 500ms));  // Its vote takes a second sync.
}

TEST_CASE("voters that all start again elect a leader long before the election timeout") {
  RaftWorld w({.election_timeout = 3s});
  w.commit("entry");
  for (RaftMachine* machine : {&w.a, &w.b, &w.c}) w.kill(*machine);

  for (RaftMachine* machine : {&w.c, &w.b, &w.a}) {
    w.run_for(400ms);
    w.start(*machine);
  }

  CHECK(w.soon([&] { return w.a.leads(); }, 150ms));
}

TEST_CASE("a follower that starts again does not disturb the leader") {
  RaftWorld w;
  const Term term = w.a.group().term();

  w.start(w.b);
  w.run_for(2s);

  CHECK(w.a.leads());
  CHECK(w.b.group().term() == term);
}

}  // namespace baton::testing::deferred_test
