// A member that is restored, and goes on without the others.
#include "tests/support/catch.h"
#include "tests/unit/raft/raft_world.h"

using namespace baton;
using namespace baton::testing;

namespace {

constexpr Generation kRestored{2};

void secede(RaftWorld& w, RaftMachine& machine) {
  machine.history = std::make_shared<RaftHistory>();
  w.start(machine, {.restored = kRestored});
  REQUIRE(w.soon([&] { return machine.leads(); }));
}

}  // namespace

TEST_CASE("a restored member leads alone with all that it had, and secedes only once") {
  RaftWorld w({.voters = 3, .learners = 1});
  RaftMachine& restored = w.machines.at(GENERATE(0U, 1U, 3U));
  w.commit("entry");
  w.run_for(100ms);
  for (RaftMachine& machine : w.machines) w.kill(machine);

  secede(w, restored);
  w.commit("alone");

  CHECK(restored.has("entry"));
  CHECK(restored.group().configuration().generation() == kRestored);
  CHECK(restored.group().configuration().members.size() == 1);
  w.add(w.e);
  const Configuration grown = restored.group().configuration();
  w.start(restored, {.restored = kRestored});
  CHECK(w.await_leader().group().configuration() == grown);
}

TEST_CASE("those whom a restore has left out cannot take the restored member back") {
  RaftWorld w;
  w.kill(w.b);
  w.kill(w.c);
  secede(w, w.a);
  w.commit("after the restore");
  w.kill(w.a);
  w.start(w.b);
  w.start(w.c);
  for (int i = 0; i < 4; ++i) w.start(w.await_leader());  // Their term passes that of a.
  w.commit("of the old cluster");

  w.start(w.a, {.waits = true});
  w.run_for(2s);
  w.a.group().stop_waiting();

  CHECK(w.a.process->failure.ok());
  CHECK(
      w.soon([&] { return w.a.leads() && w.a.group().configuration().generation() == kRestored; }));
}

TEST_CASE("a newcomer follows a restored leader whose name was another in the old entries") {
  RaftWorld w;
  for (int i = 0; i < 3; ++i) w.commit(std::string(200'000, 'x') + std::to_string(i));
  for (RaftMachine& machine : w.machines) w.kill(machine);
  std::swap(w.a.disk, w.d.disk);
  secede(w, w.d);

  w.add(w.e);

  CHECK(w.e.group().leader_name() == "d");
}

TEST_CASE("a sole voter that waits does not lead until it is told to") {
  RaftWorld w({.voters = 1, .learners = 1});

  w.start(w.a, {.waits = true});
  CHECK(w.nobody_leads_for(2s));
  w.a.group().stop_waiting();

  w.commit("entry");
}

TEST_CASE("a copy of the founder from before the group grew follows while it waits") {
  RaftWorld w({.voters = 1});
  w.commit("alone");
  const sim::SimDisk copy = w.a.disk->disk().copy();
  for (RaftMachine* machine : {&w.b, &w.c}) {
    w.add(*machine);
    w.promote(*machine);
  }
  w.run_for(100ms);
  w.kill(w.a);
  w.commit("without the founder");
  w.a.disk->set_disk(copy);

  w.start(w.a, {.waits = true});

  CHECK(w.soon([&] { return w.a.has("without the founder"); }));
  CHECK_FALSE(w.a.group().waits());
}

namespace {

void outgrow_and_wipe_founder(RaftWorld& w) {
  w.promote(w.b);
  w.promote(w.c);
  w.run_for(100ms);
  w.kill(w.a);
  w.commit("without the founder");
  w.seat(w.a, kFounder);
}

}  // namespace

TEST_CASE("a founder that gets the whole log again does not lead when it passes its time alone") {
  RaftWorld w({.voters = 1, .learners = 2});
  // More than a leader sends before it has an answer.
  for (char letter = 'a'; letter < 'p'; ++letter) w.commit(std::string(200'000, letter));
  outgrow_and_wipe_founder(w);
  REQUIRE(w.soon([&] { return w.a.group().is_sole_voter(); }));

  w.isolate(w.a);

  CHECK_FALSE(w.soon([&] { return w.a.leads(); }, 1s));
  w.network.heal();
  CHECK(w.soon([&] { return w.a.has("without the founder"); }));
}

TEST_CASE("a founder does not lead out of a snapshot of its time alone") {
  RaftWorld w({.voters = 1, .learners = 2});
  w.commit("alone");
  REQUIRE(w.soon([&] { return w.b.has("alone") && w.c.has("alone"); }));
  for (RaftMachine* machine : {&w.b, &w.c}) machine->process->compact(/*cut_all=*/true);
  outgrow_and_wipe_founder(w);
  REQUIRE(w.soon([&] { return w.a.group().needs_snapshot(); }));
  w.run_for(100ms);
  w.isolate(w.a);

  REQUIRE(w.a.process->adopt(*w.leader()->process).ok());

  CHECK_FALSE(w.soon([&] { return w.a.leads(); }, 1s));
  w.network.heal();
  CHECK(w.soon([&] { return w.a.has("without the founder"); }));
}
