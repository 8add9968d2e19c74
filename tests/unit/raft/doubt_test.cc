// A member that may have lost entries which it had acknowledged.
#include "tests/support/catch.h"
#include "tests/unit/raft/raft_world.h"

using namespace baton;
using namespace baton::testing;

namespace {

// Leaves an entry that only `a` has. It is stopped; `b`, which had the entry too, and `c` run.
void lose_one_of_two_copies(RaftWorld& w) {
  w.kill(w.c);
  w.commit(kPrecious);
  w.damage(w.b);
  w.kill(w.a);
  w.start(w.b);
  w.start(w.c);
  REQUIRE(w.b.doubtful());
}

// `b` hears of its log. If `a` heard from `c` too, it would campaign at once.
void start_a_without_election(RaftWorld& w) {
  w.network.partition("a", "c");
  w.start(w.a);
  w.run_for(200ms);
}

bool has_dropped(const RaftMachine& machine, const std::string& text) {
  for (const auto& [path, file] : machine.disk->disk().files()) {
    if (path.find("/dropped/entries-") != std::string::npos &&
        file->data.find(text) != std::string::npos)
      return true;
  }
  return false;
}

}  // namespace

TEST_CASE("nobody leads while a doubtful member's lost entry is only on a stopped one") {
  RaftWorld w;
  lose_one_of_two_copies(w);

  CHECK(w.nobody_leads_for(3s));
  w.cut_power(w.b);
  w.start(w.b);
  CHECK(w.nobody_leads_for(3s));

  w.start(w.a);
  CHECK(&w.await_leader() == &w.a);
  CHECK(w.soon([&] { return w.b.has(kPrecious) && !w.b.doubtful(); }));
}

TEST_CASE("a doubtful member that has heard every voter elects no log worse than the best") {
  RaftWorld w;
  lose_one_of_two_copies(w);
  start_a_without_election(w);
  REQUIRE(w.leader() == nullptr);

  w.kill(w.a);

  CHECK(w.nobody_leads_for(3s));
}

TEST_CASE("a doubtful member votes in no term that another had begun before it started") {
  RaftWorld w;
  lose_one_of_two_copies(w);
  start_a_without_election(w);
  const Term term = w.b.group().term();
  REQUIRE(w.a.group().term() == term);
  REQUIRE_FALSE(w.b.group().store().voted_for());
  v1::RaftMessage message;
  message.mutable_vote()->set_last_term(w.a.group().store().last().term.value());
  message.mutable_vote()->set_last_index(w.a.last().value());

  RaftWorld::tell(w.a, w.b, term, message);
  CHECK_FALSE(w.b.group().store().voted_for());

  RaftWorld::tell(w.a, w.b, term.next(), message);
  CHECK(w.b.group().store().voted_for() == w.a.id);
}

TEST_CASE("a member is doubtful once another remembers a later term of it") {
  RaftWorld w;
  REQUIRE_FALSE(w.b.doubtful());
  const Term later = w.b.group().term().next();
  v1::RaftMessage message;
  message.mutable_log_status()->set_your_term(later.value());

  RaftWorld::tell(w.c, w.b, later, message);

  CHECK(w.b.doubtful());
}

TEST_CASE("trust_tail lets a doubtful member vote, and the entry is lost") {
  RaftWorld w;
  lose_one_of_two_copies(w);
  w.b.history = w.c.history = std::make_shared<RaftHistory>();

  w.start(w.b, {.trust_tail = true});
  w.commit("other");

  CHECK_FALSE(w.b.doubtful());
  CHECK_FALSE(w.leader()->has(kPrecious));
}

TEST_CASE("an entry that a majority has lost is kept in dropped/ by the member that had it") {
  RaftWorld w;
  w.kill(w.c);
  w.commit(kPrecious);
  w.damage(w.b);
  for (int i = 0; i < 5; ++i) w.append("reaches beyond the snapshot");
  REQUIRE(w.soon([&] { return w.a.group().store().is_settled(); }));
  w.kill(w.a);
  w.start(w.c);
  w.a.history = w.b.history = w.c.history = std::make_shared<RaftHistory>();
  w.start(w.b, {.trust_tail = true});
  w.commit("other");
  const bool by_snapshot = GENERATE(false, true);
  if (by_snapshot) w.leader()->process->compact(/*cut_all=*/true);
  w.run_for(100ms);

  w.start(w.a);
  if (by_snapshot) REQUIRE(w.soon([&] { return w.a.process->adopt(*w.leader()->process).ok(); }));

  REQUIRE(w.soon([&] { return w.a.has("other"); }));
  CHECK(has_dropped(w.a, kPrecious));
  CHECK_FALSE(w.a.dropped_a_write);
}

TEST_CASE("a deposed leader keeps nothing of what it knows that it never committed") {
  RaftWorld w;
  w.isolate(w.a);
  w.append("never committed");
  w.run_for(2s);
  w.commit("other");

  w.network.heal();

  REQUIRE(w.soon([&] { return w.a.has("other"); }));
  CHECK_FALSE(has_dropped(w.a, ""));
}

TEST_CASE("the doubt ends when the member has stored what the leader had, and stays ended") {
  RaftWorld w;
  w.commit(kPrecious);
  REQUIRE(w.soon([&] { return w.b.has(kPrecious); }));
  w.damage(w.b);
  w.start(w.b);
  w.b.process->commits.hold();

  w.run_for(1s);
  CHECK(w.b.group().state() == MemberState::kDoubtful);
  CHECK(w.a.group().leadership().state_of(w.b.id) == MemberState::kDoubtful);

  w.b.process->commits.let_go();
  REQUIRE(w.soon([&] { return w.a.group().leadership().state_of(w.b.id) == MemberState::kUp; }));
  w.kill(w.a);
  w.start(w.b);
  CHECK_FALSE(w.b.doubtful());
  w.commit("with the vote of b");
}

TEST_CASE("members that are all doubtful elect a leader once each has heard the others") {
  RaftWorld w;
  w.commit("entry");
  for (RaftMachine* machine : {&w.a, &w.b, &w.c}) {
    w.cut_power(*machine);
    machine->dropped_a_write = true;
  }
  w.start(w.a);
  w.start(w.b);
  CHECK(w.nobody_leads_for(2s));

  w.start(w.c);

  w.commit("later");
  CHECK(w.soon([&] { return !w.a.doubtful() && !w.b.doubtful() && !w.c.doubtful(); }));
}

TEST_CASE("doubtful members also hear a voter that was away when they joined") {
  RaftWorld w;
  w.cut_power(w.c);
  for (RaftMachine* machine : {&w.d, &w.e}) {
    w.add(*machine);
    w.promote(*machine);
  }
  w.change(RaftWorld::removal_of(w.b.id));
  w.a.group().leadership().transfer_to(w.d.id);
  REQUIRE(w.soon([&] { return w.d.leads(); }));
  w.commit("entry");
  w.change(RaftWorld::removal_of(w.a.id));
  for (RaftMachine* machine : {&w.a, &w.b, &w.d, &w.e}) w.cut_power(*machine);

  for (RaftMachine* machine : {&w.c, &w.d, &w.e}) {
    machine->dropped_a_write = true;
    w.start(*machine);
  }
  w.c.process->mesh.set_peers({});  // It knows no address of theirs.

  CHECK_FALSE(w.nobody_leads_for(5s));
}

TEST_CASE("an old copy of a member is doubtful once another remembers more of it") {
  RaftWorld w;
  const sim::SimDisk copy = w.b.disk->disk().copy();
  w.kill(w.c);
  w.commit(kPrecious);
  w.run_for(100ms);
  w.kill(w.b);
  w.b.disk->set_disk(copy);
  w.run_for(1s);

  w.start(w.b);

  CHECK(w.soon([&] { return w.b.doubtful(); }));
  w.start(w.c);
  CHECK(w.soon([&] { return w.b.has(kPrecious) && !w.b.doubtful(); }));
}

TEST_CASE("a power cut that drops no write raises no doubt") {
  RaftWorld w;
  w.commit("entry");
  w.run_for(100ms);

  for (RaftMachine* machine : {&w.a, &w.b, &w.c}) w.cut_power(*machine);
  w.start(w.b);
  w.start(w.c);

  w.commit("without a");
}

TEST_CASE("a sole voter with a damaged tail leads, and a learner that used the entry stops") {
  RaftWorld w({.voters = 1, .learners = 1});
  w.commit(kPrecious);
  REQUIRE(w.soon([&] { return w.b.has(kPrecious); }));
  w.damage(w.a);
  w.a.history = std::make_shared<RaftHistory>();

  w.start(w.a);
  w.commit("other");

  REQUIRE(w.soon([&] { return !w.b.process->failure.ok(); }));
  CHECK(w.b.process->failure.message().starts_with("history differs"));
  CHECK(w.b.process->failure.cause() == ErrorCause::kHistoryDiffers);

  // A restart makes it forget that the entry was committed.
  w.b.history = w.a.history;
  w.start(w.b);
  REQUIRE(w.soon([&] { return w.b.has("other"); }));
  CHECK(has_dropped(w.b, kPrecious));
}
