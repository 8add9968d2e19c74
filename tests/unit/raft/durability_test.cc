// What must be on the disk before a member says so.
#include "tests/support/catch.h"
#include "tests/unit/raft/raft_world.h"

using namespace baton;
using namespace baton::testing;

TEST_CASE("a candidate asks for no vote before its term is durable") {
  RaftWorld w;
  const Term before = w.a.group().term();
  w.c.process->commits.hold();

  w.a.group().leadership().transfer_to(w.c.id);
  w.run_for(200ms);

  CHECK(w.c.group().term() > before);
  CHECK(w.a.group().term() == before);
  CHECK(w.b.group().term() == before);
  w.c.process->commits.let_go();
  CHECK(w.soon([&] { return w.c.leads(); }, 20ms));
}

TEST_CASE("a vote is not sent before it is durable") {
  RaftWorld w;
  w.c.process->commits.hold();

  w.kill(w.a);

  CHECK(w.nobody_leads_for(200ms));
  CHECK(w.c.group().store().voted_for() == w.b.id);
  w.c.process->commits.let_go();
  CHECK(w.soon([&] { return w.b.leads(); }, 20ms));
  w.cut_power(w.c);
  w.start(w.c);
  CHECK(w.c.group().store().voted_for() == w.b.id);
}

TEST_CASE("an entry is committed only when a majority has synced it") {
  RaftWorld w;
  RaftMachine& slow = w.machines.at(GENERATE(0U, 1U));
  RaftMachine& quick = &slow == &w.a ? w.b : w.a;
  slow.process->commits.hold();
  w.c.process->commits.hold();

  w.append("entry");
  w.run_for(500ms);
  CHECK_FALSE(quick.has("entry"));

  w.c.process->commits.let_go();
  CHECK(w.soon([&] { return quick.has("entry"); }, 100ms));
  w.run_for(100ms);
  CHECK_FALSE(slow.has("entry"));  // It is committed, but not on this disk.
}

TEST_CASE("a power cut at any write of an election and its first entries loses nothing") {
  const std::uint64_t operation = GENERATE(range(1U, 16U));
  const std::size_t victim = GENERATE(1U, 2U);
  CAPTURE(operation, victim);
  RaftWorld w({.seed = operation});
  w.a.process->commits.hold();
  const Lsn entry = w.append("only on the followers");
  REQUIRE(w.soon([&] { return w.a.group().committed() == entry; }));
  sim::SimEnv& disk = *w.machines.at(victim).disk;
  disk.crash_at(disk.operations() + operation);

  w.kill(w.a);
  for (int i = 0; i < 100 && !disk.stopped(); ++i) {
    w.run_for(5ms);
    if (w.leader() != nullptr) w.append("entry " + std::to_string(i));
  }
  REQUIRE(disk.stopped());
  w.cut_power(w.b);
  w.cut_power(w.c);
  for (RaftMachine* machine : {&w.a, &w.b, &w.c}) w.start(*machine);

  w.commit("afterwards");
  CHECK(w.leader()->has("only on the followers"));
}

TEST_CASE("a leader whose sync hangs hands over, in one election") {
  RaftWorld w;
  const Term before = w.a.group().term();
  w.a.process->commits.hold();

  w.append("entry");
  w.run_for(900ms);
  CHECK(w.a.leads());
  w.run_for(4s);

  CHECK(&w.await_leader() != &w.a);
  CHECK(w.leader()->group().term() == before.next());
  w.commit("without the slow disk");
  w.a.process->commits.let_go();
  CHECK(w.soon([&] { return w.a.has("without the slow disk"); }));
}

TEST_CASE("a leader stays if all syncs hang") {
  RaftWorld w;
  const Term before = w.a.group().term();
  for (RaftMachine* machine : {&w.a, &w.b, &w.c}) machine->process->commits.hold();

  w.append("entry");
  w.run_for(5s);

  CHECK(w.a.group().takes_entries());
  CHECK(w.a.group().term() == before);
}

TEST_CASE("a leader whose disk fails says so, and is replaced") {
  RaftWorld w;
  w.a.disk->fail_at(w.a.disk->operations() + 1, sim::Fault::kError, /*sticky=*/true);

  w.append("entry");

  REQUIRE(w.soon([&] { return !w.a.process->failure.ok(); }));
  CHECK(&w.await_leader() != &w.a);
}

TEST_CASE("a roll call needs a majority that hears it, and writes nothing") {
  RaftWorld w;
  w.kill(w.c);
  w.run_for(100ms);
  const Lsn last = w.a.last();

  const std::uint64_t first = w.a.group().leadership().request_read_index();
  CHECK(w.a.group().leadership().confirmed_read_request() < first);
  CHECK(w.soon([&] { return w.a.group().leadership().confirmed_read_request() >= first; }, 20ms));
  CHECK(w.a.last() == last);

  w.isolate(w.b);
  const std::uint64_t second = w.a.group().leadership().request_read_index();
  REQUIRE(w.soon(
      [&] { return !w.a.leads() || w.a.group().leadership().confirmed_read_request() >= second; }));
  CHECK_FALSE(w.a.leads());
}

TEST_CASE("the answers to an earlier term's roll calls do not count") {
  RaftWorld w;
  for (int call = 0; call < 3; ++call) {
    w.a.group().leadership().request_read_index();
    w.run_for(20ms);
  }
  w.a.group().leadership().transfer_to(w.b.id);
  REQUIRE(w.soon([&] { return w.b.leads(); }));
  w.run_for(100ms);

  w.isolate(w.b);
  const std::uint64_t call = w.b.group().leadership().request_read_index();
  REQUIRE(w.soon(
      [&] { return !w.b.leads() || w.b.group().leadership().confirmed_read_request() >= call; }));
  CHECK_FALSE(w.b.leads());
}
