// What C-Raft would get wrong without the driver.
#include <set>

#include "tests/support/catch.h"
#include "tests/unit/raft/raft_world.h"

using namespace baton;
using namespace baton::testing;

TEST_CASE("a sole voter leads in a new term, so a learner drops an entry that the voter lost") {
  RaftWorld w({.voters = 1, .learners = 1});
  const Term before = w.a.group().term();
  w.a.process->commits.hold();
  const Lsn index = w.append("lost");
  REQUIRE(w.soon([&] { return w.b.group().store().stored() == index; }));

  w.cut_power(w.a);
  w.start(w.a);

  CHECK(w.append("kept") == index);
  CHECK(w.a.group().term() > before);
  CHECK(w.soon([&] { return w.b.has("kept"); }));
  CHECK_FALSE(w.b.has("lost"));
}

TEST_CASE("a sole voter keeps its term while its learner is away, and a learner never leads") {
  RaftWorld w({.voters = 1, .learners = 1});
  const Term before = w.a.group().term();

  w.isolate(w.a);
  w.run_for(3s);
  w.commit("alone");
  CHECK(w.a.group().term() == before);

  w.kill(w.a);
  CHECK(w.nobody_leads_for(3s));
  CHECK(w.b.group().term() == before);
}

TEST_CASE("a learner that has not heard of its promotion still elects the other voter") {
  RaftWorld w({.voters = 1, .learners = 1});
  w.isolate(w.b);
  w.begin_change(RaftWorld::promotion_of(w.b.id));
  REQUIRE(w.soon([&] { return !w.a.leads(); }));
  w.cut_power(w.a);
  w.start(w.b);
  REQUIRE_FALSE(w.b.group().configuration().votes(w.b.id));

  w.network.heal();
  w.start(w.a);
  w.commit("elected");

  CHECK(w.soon([&] { return w.b.group().committed_configuration().votes(w.b.id); }));
}

TEST_CASE("a follower that lost committed entries gets them again in the same term") {
  RaftWorld w;
  const Term before = w.a.group().term();
  w.commit(kPrecious);
  REQUIRE(w.soon([&] { return w.a.group().leadership().match_of(w.b.id) == w.a.last(); }));

  w.damage(w.b);
  w.start(w.b);

  CHECK(w.soon([&] { return w.b.has(kPrecious); }));
  CHECK(w.a.group().term() == before);
}

TEST_CASE("an acknowledgment of an entry that the follower has lost since does not commit it") {
  RaftWorld w({.voters = 5});
  const Term before = w.a.group().term();
  for (RaftMachine* slow : {&w.c, &w.d, &w.e}) slow->process->commits.hold();
  const Lsn index = w.append(kPrecious);
  REQUIRE(w.soon([&] { return w.a.group().leadership().match_of(w.b.id) == index; }));
  w.damage(w.b);
  w.start(w.b);
  w.b.process->commits.hold();
  w.run_for(1s);

  w.c.process->commits.let_go();
  w.run_for(1s);

  CHECK(w.a.group().term() > before);
  CHECK_FALSE(w.a.has(kPrecious));
}

TEST_CASE("an old copy of a follower with a long tail of a deposed leader is brought up to date") {
  RaftWorld w;
  w.isolate(w.a);
  for (int i = 0; i < 10; ++i) w.append("never committed");
  w.run_for(2s);
  w.kill(w.a);
  const sim::SimDisk copy = w.a.disk->disk().copy();
  w.commit("entry");
  w.network.heal();
  w.start(w.a);
  REQUIRE(w.soon([&] { return w.a.has("entry"); }));
  w.run_for(100ms);

  w.kill(w.a);
  w.a.disk->set_disk(copy);
  w.a.told = {};
  w.start(w.a);
  REQUIRE(w.a.last() > w.leader()->last());

  CHECK(w.soon([&] { return w.a.has("entry"); }, 1s));
}

TEST_CASE("a follower whose snapshot is ahead of what the leader sends goes on after it") {
  RaftWorld w;
  w.kill(w.c);
  for (int i = 0; i < 4; ++i) w.commit(std::string(200'000, 'x') + std::to_string(i));
  w.a.process->compact(/*cut_all=*/false);
  w.commit("after the snapshot");
  w.a.process->worker.hold();  // It reads the first of those entries for c.
  w.start(w.c);
  w.run_for(1s);
  REQUIRE(w.c.process->adopt(*w.a.process).ok());
  std::set<std::uint64_t> rounds;  // Each rejection begins one.
  w.spy = [&](const RaftMachine& to, const v1::RaftFrame& frame, std::size_t) {
    if (&to == &w.c) rounds.insert(frame.message(0).append().round());
  };

  w.a.process->worker.let_go();

  CHECK(w.soon([&] { return w.c.has("after the snapshot"); }));
  CHECK(rounds.size() == 1);
}

TEST_CASE("a follower whose entries the leader has dropped votes, and goes on from a snapshot") {
  RaftWorld w;
  w.kill(w.c);
  w.commit("missed");
  REQUIRE(w.soon([&] { return w.b.has("missed"); }));
  w.a.process->compact(/*cut_all=*/true);
  w.b.process->compact(/*cut_all=*/true);
  w.start(w.c);
  REQUIRE(w.soon([&] { return w.c.group().needs_snapshot(); }));

  w.kill(w.a);
  CHECK(&w.await_leader() == &w.b);
  REQUIRE(w.soon([&] { return w.c.process->adopt(*w.b.process).ok(); }));
  w.commit("later");

  CHECK_FALSE(w.c.group().needs_snapshot());
  CHECK(w.c.process->adopt(*w.b.process).code() == ErrorCode::kConflict);
}

TEST_CASE("a snapshot leaves the entries that a member lacks") {
  RaftWorld w;
  w.kill(w.c);
  w.commit(std::string(5000, 'x'));  // too large to stay in memory
  w.commit("missed");

  w.a.process->compact(/*cut_all=*/false);
  w.start(w.c);

  CHECK(w.soon([&] { return w.c.has("missed"); }));
}

TEST_CASE(
    "a hand-over under load waits until the transferee has every entry, and takes one election") {
  RaftWorld w;
  const Term before = w.a.group().term();
  w.c.process->commits.hold();
  for (int i = 0; i < 100; ++i) w.append("entry " + std::to_string(i));
  bool urged = false;
  w.spy = [&](const RaftMachine&, const v1::RaftFrame& frame, std::size_t) {
    for (const v1::RaftMessage& message : frame.message()) urged |= message.has_timeout_now();
  };

  w.a.group().leadership().transfer_to(w.c.id);
  w.run_for(200ms);
  CHECK_FALSE(urged);
  CHECK(w.a.leads());
  CHECK_FALSE(w.a.group().takes_entries());
  w.c.process->commits.let_go();

  CHECK(w.soon([&] { return w.c.leads() && w.c.has("entry 99"); }, 20ms));
  CHECK(w.c.group().term() == before.next());
}

TEST_CASE("a member that has led since its start does not campaign against its transferee") {
  RaftWorld w({.seed = static_cast<std::uint64_t>(GENERATE(range(1, 6)))});
  // Without c, no early election is called, and the winner never hears another leader.
  for (RaftMachine* machine : {&w.a, &w.b, &w.c}) w.kill(*machine);
  for (RaftMachine* machine : {&w.a, &w.b}) w.start(*machine);
  RaftMachine& first = w.await_leader();
  RaftMachine& next = &first == &w.a ? w.b : w.a;
  w.commit("settled");
  w.change(RaftWorld::removal_of(w.c.id));
  const Term term = first.group().term();
  first.process->commits.job_time = next.process->commits.job_time = 80ms;

  first.group().leadership().transfer_to(next.id);
  w.run_for(5s);

  CHECK(next.leads());
  CHECK(next.group().term() == term.next());
}

TEST_CASE("a leader takes entries again if its transferee does not answer") {
  RaftWorld w;
  w.cut_power(w.c);

  w.a.group().leadership().transfer_to(w.c.id);

  CHECK(w.soon([&] { return w.a.group().takes_entries(); }, 1s));
}

TEST_CASE("an append that ends below a follower's commit index does not lower it") {
  RaftWorld w;
  for (const char* text : {"one", "two", "three"}) w.commit(text);
  REQUIRE(w.soon([&] { return w.b.has("three"); }));
  const Lsn before = w.b.group().committed();
  const Term term = w.a.group().term();
  v1::RaftMessage message;
  v1::RaftAppend& append = *message.mutable_append();
  append.set_prev_term(term.value());
  append.set_prev_index(before.value() - 2);
  append.set_commit(before.value() + 1);
  append.set_last(before.value() + 1);

  RaftWorld::tell(w.a, w.b, term, message);

  CHECK(w.b.group().committed() == before);
}

TEST_CASE("a follower that stores nothing is sent a bounded number of bytes") {
  RaftWorld w;
  std::size_t sent = 0;
  w.spy = [&](const RaftMachine& to, const v1::RaftFrame&, std::size_t bytes) {
    if (&to == &w.c) sent += bytes;
  };
  w.c.process->commits.hold();

  for (int i = 0; i < 30; ++i) w.append(std::string(100'000, 'x'));
  w.commit("last");
  w.run_for(1500ms);

  CHECK(sent < 2'500'000);
  CHECK(w.a.group().leadership().state_of(w.c.id) == MemberState::kBehind);
  w.c.process->commits.let_go();
  CHECK(w.soon([&] { return w.c.has("last"); }));
}

TEST_CASE("a killed leader is replaced at once, and a silent one within two election timeouts") {
  const std::uint64_t seed = GENERATE(1U, 2U, 3U);
  const bool killed = GENERATE(true, false);
  RaftWorld w({.seed = seed});

  killed ? w.kill(w.a) : w.cut_power(w.a);

  CHECK_FALSE(w.nobody_leads_for(killed ? 100ms : 2 * kElectionTimeoutDefault + 100ms));
}

TEST_CASE("a member that was cut off or paused does not depose the leader") {
  RaftWorld w;
  const Term before = w.a.group().term();

  w.network.partition("a", "c");
  w.run_for(3s);
  w.network.heal();
  w.b.process->loop.pause_until(w.scheduler.now() + 200ms);
  w.run_for(2s);

  CHECK(w.a.leads());
  CHECK(w.c.group().term() == before);
}

TEST_CASE("a candidate that is cut off goes back to trials, and raises its term no further") {
  RaftWorld w;
  const Term before = w.a.group().term();
  w.a.group().leadership().transfer_to(w.c.id);
  REQUIRE(w.soon([&] { return w.c.group().term() > before; }));

  w.isolate(w.c);
  w.run_for(10s);

  CHECK(w.c.group().term() == before.next());
}

TEST_CASE("voters whose syncs take longer than the election timeout elect a leader") {
  RaftWorld w({.seed = GENERATE(1U, 2U, 3U)});
  const Term before = w.a.group().term();
  w.b.process->commits.job_time = GENERATE(0ms, 200ms, 500ms);
  w.c.process->commits.job_time = GENERATE(200ms, 500ms);

  w.kill(w.a);

  REQUIRE_FALSE(w.nobody_leads_for(10s));
  w.commit("afterwards");
  CHECK(w.leader()->group().term().value() <= before.value() + 5);
}

TEST_CASE(
    "a new leader changes the configuration only after an entry of its term, and once at a time") {
  RaftWorld w;
  w.kill(w.a);
  RaftGroup& group = w.await_leader().group();
  w.run_for(1s);
  CHECK_FALSE(group.may_change_configuration());

  w.commit("of this term");
  CHECK(group.may_change_configuration());

  w.begin_change(RaftWorld::removal_of(w.a.id));
  CHECK_FALSE(group.may_change_configuration());
  CHECK(w.soon([&] { return group.may_change_configuration(); }));
}

TEST_CASE("a follower drops a configuration that came amid entries together with those entries") {
  RaftWorld w({.voters = 5});
  for (const char* side : {"a", "b"}) {
    for (const char* other : {"c", "d", "e"}) w.network.partition(side, other);
  }
  w.append("before");
  w.begin_change(RaftWorld::removal_of(w.e.id));
  w.append("after");
  REQUIRE(w.soon([&] { return w.b.group().configuration().voters().size() == 4; }));
  w.run_for(2s);
  w.commit("of the majority");

  w.network.heal();

  REQUIRE(w.soon([&] { return w.a.has("of the majority") && w.b.has("of the majority"); }));
  CHECK(w.a.group().configuration().voters().size() == 5);
  CHECK(w.b.group().configuration().voters().size() == 5);
}

TEST_CASE("a removed voter that keeps running disturbs nobody") {
  RaftWorld w;
  const Term before = w.a.group().term();

  w.change(RaftWorld::removal_of(w.c.id));
  w.run_for(3s);

  CHECK(w.a.leads());
  CHECK(w.a.group().term() == before);
}

TEST_CASE("an empty disk that is given another id does not vote in a member's place") {
  RaftWorld w;
  w.kill(w.b);
  w.commit("on a and c");

  w.kill(w.a);
  w.seat(w.c, MemberId(1000));
  w.start(w.b);

  CHECK(w.nobody_leads_for(3s));
}
