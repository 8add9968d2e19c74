// An idle group of managers relies on the heartbeats of its links, and still notices every failure.
#include "tests/support/catch.h"
#include "tests/unit/raft/raft_world.h"

namespace baton::testing::quiet_test {

constexpr Duration kTimeout = 600ms;

struct QuietWorld : RaftWorld {
  explicit QuietWorld(std::uint64_t seed = 1)
      : RaftWorld({.seed = seed, .election_timeout = kTimeout, .role = v1::ROLE_COPY}) {
    // The links to the two absent machines would never be steady.
    for (RaftMachine* machine : {&a, &b, &c}) {
      RaftMesh& mesh = machine->process->mesh;
      RaftMesh::Addresses peers;
      for (const std::string& name : mesh.linked())
        peers[name] = {mesh.address_of(name).value_or(Address())};
      mesh.set_peers(peers);
    }
    run_for(3s + static_cast<int>(seed) * 370ms);
    REQUIRE(is_quiet());
  }
  [[nodiscard]] bool is_quiet() const {
    return a.group().is_quiet() && b.group().is_quiet() && c.group().is_quiet();
  }
  [[nodiscard]] MemberState state_of(const RaftMachine& follower) const {
    return a.group().leadership().state_of(follower.id);
  }

  const Term term = a.group().term();
};

TEST_CASE("a quiet group sends few messages, and keeps its leader and its followers") {
  QuietWorld w;
  int messages = 0;
  w.spy = [&](const RaftMachine&, const v1::RaftFrame& frame, std::size_t) {
    messages += frame.message_size();
  };

  const auto is_disturbed = [&] {
    return !w.is_quiet() || w.state_of(w.b) != MemberState::kUp || w.c.group().leader() != w.a.id;
  };
  CHECK_FALSE(w.soon(is_disturbed, 30s));
  CHECK(messages <= 24);
}

TEST_CASE("a quiet group commits and confirms reads at once, and falls quiet again") {
  QuietWorld w(GENERATE(range(1U, 9U)));

  w.append("entry");
  CHECK(w.state_of(w.b) == MemberState::kUp);
  CHECK(w.soon([&] { return w.a.has("entry"); }, 20ms));
  CHECK(w.soon([&] { return w.b.has("entry") && w.c.has("entry"); }, 200ms));
  REQUIRE(w.soon([&] { return w.is_quiet(); }));

  Leadership& leadership = w.a.group().leadership();
  const std::uint64_t read = leadership.request_read_index();
  CHECK(w.soon([&] { return leadership.confirmed_read_request() == read; }, 20ms));
  CHECK(w.a.group().term() == w.term);
}

TEST_CASE("a quiet leader that is cut off is replaced, and steps down") {
  QuietWorld w(GENERATE(range(1U, 9U)));

  w.isolate(w.a);

  const auto has_new_term = [&] { return w.b.group().term() > w.term; };
  CHECK_FALSE(w.soon(has_new_term, kTimeout - 100ms));
  CHECK(w.soon(has_new_term, kTimeout + 300ms));
  CHECK(w.soon([&] { return !w.a.leads(); }, kTimeout));
  w.commit("entry");
}

TEST_CASE("a quiet leader that is killed is replaced at once") {
  QuietWorld w;

  w.kill(w.a);

  CHECK(w.soon([&] { return w.leader() != nullptr; }, 100ms));
}

TEST_CASE("a quiet follower that loses power counts as down") {
  QuietWorld w(GENERATE(range(1U, 9U)));

  w.cut_power(w.c);
  w.run_for(2 * kTimeout + 10ms);

  CHECK(w.state_of(w.c) == MemberState::kDown);
  CHECK(w.state_of(w.b) == MemberState::kUp);
}

TEST_CASE("a pause or a broken link of a quiet follower causes no election") {
  QuietWorld w(GENERATE(range(1U, 5U)));

  w.b.process->loop.pause_until(w.scheduler.now() + 2s);
  w.run_for(8s);
  w.network.partition("a", "c");
  w.run_for(2s);
  w.network.heal();

  CHECK(w.soon([&] { return w.is_quiet(); }, 10s));
  CHECK(w.a.group().term() == w.term);
}

TEST_CASE("a quiet leader whose group is closed is replaced, although its links live") {
  QuietWorld w;

  w.a.process->groups.clear();

  CHECK(w.soon([&] { return w.b.leads() || w.c.leads(); }, Leadership::kQuietMax + 6 * kTimeout));
}

TEST_CASE("a group is never quiet if its links have no heartbeats, as with 0.3.0") {
  RaftWorld w;

  CHECK_FALSE(w.soon([&] { return w.a.group().is_quiet(); }, 10s));
}

}  // namespace baton::testing::quiet_test
