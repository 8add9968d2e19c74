// A machine that runs, but has a full or slow disk, or a narrow link.
#include <algorithm>
#include <string>
#include <vector>

#include "tests/support/catch.h"
#include "tests/unit/raft/raft_world.h"

namespace sickness_test {

using namespace baton;
using namespace baton::testing;

// Appends ten entries a second, and lets a sick leader hand over, as the daemons do.
void work_for(RaftWorld& w, Duration length) {
  for (; length > 0s; length -= 100ms) {
    RaftMachine* leader = w.leader();
    if (leader != nullptr) leader->group().transfer_if_due(leader->group().lead_facts());
    if (leader != nullptr && leader->group().takes_entries()) w.append("work");
    w.run_for(100ms);
  }
}

TEST_CASE("a disk is slow after 2 s of syncs over 100 ms and over five times another's") {
  const auto [took, others, slow] =
      GENERATE(table<int, int, bool>({{101, 20, true}, {100, 1, false}, {500, 100, false}}));
  DiskHealth disk;
  const MonoTime start(1h);
  disk.on_sync(Millis(took), Millis(others), start);
  disk.on_sync(Millis(took), Millis(others), start + 1999ms);
  CHECK(disk.is_well(start + 1999ms));
  disk.on_sync(Millis(took), Millis(others), start + 2s);
  CHECK(disk.is_slow(start + 2s) == slow);

  disk.on_sync(1ms, 1ms, start + 3s);
  CHECK_FALSE(disk.is_slow(start + 3s));
  CHECK(disk.is_well(start + 61s) == !slow);
  CHECK(disk.is_well(start + 62s));
}

TEST_CASE("a pause of the process is no slow disk") {
  DiskHealth disk;
  const MonoTime now(1h);
  disk.on_sync(30s, 1ms, now);
  disk.on_sync(30s, 1ms, now);
  CHECK(disk.is_well(now));
}

TEST_CASE("a leader with a slow disk hands over, unless all disks are slow") {
  const bool all = GENERATE(false, true);
  RaftWorld w;
  w.a.process->commits.job_time = 300ms;
  if (all) w.b.process->commits.job_time = w.c.process->commits.job_time = 100ms;

  work_for(w, 1900ms);
  CHECK(w.a.leads());
  work_for(w, 2s);

  REQUIRE(w.leader() != nullptr);
  CHECK(w.a.leads() == all);
}

TEST_CASE("a sick leader waits for a voter that has been well for a minute") {
  RaftWorld w;
  w.b.process->mesh.set_disk_full(true);
  w.c.process->mesh.set_disk_full(true);
  w.run_for(1s);
  w.a.process->mesh.set_disk_full(true);
  w.c.process->mesh.set_disk_full(false);

  w.run_for(58s);
  work_for(w, 1s);
  CHECK(w.a.leads());
  work_for(w, 2s);

  CHECK(w.c.leads());
}

TEST_CASE("a sick leader hands over at most once a minute") {
  RaftWorld w;
  w.a.process->mesh.set_disk_full(true);
  work_for(w, 1s);
  REQUIRE_FALSE(w.a.leads());
  w.await_leader().group().leadership().transfer_to(w.a.id);

  w.run_for(57s);
  work_for(w, 1s);
  CHECK(w.a.leads());
  work_for(w, 2s);

  CHECK_FALSE(w.a.leads());
}

TEST_CASE("busy groups on narrow links depose no leader, and do not hold up a quiet one") {
  RaftWorld w({.more_groups = 12});
  w.run_for(3s);
  for (RaftMachine* machine : {&w.b, &w.c}) {
    for (std::size_t log = 0; log < machine->process->groups.size(); ++log) {
      RaftGroup& group = *machine->process->groups[log];
      if (group.leads()) group.leadership().transfer_to(w.a.process->groups[log]->self());
    }
  }
  w.run_for(1s);
  for (const char* from : {"a", "b", "c"}) {
    for (const char* to : {"a", "b", "c"}) w.network.narrow({from}, {to}, 1'000'000, 1h);
  }
  std::vector<RaftGroup*> leaders;
  for (const auto& group : w.a.process->groups) {
    if (group->leads()) leaders.push_back(group.get());
  }
  REQUIRE(leaders.size() == 13);

  RaftGroup* quiet = leaders.front();
  for (RaftGroup* group : leaders) {
    if (group == quiet) continue;
    for (int i = 0; i < 15; ++i) group->append(BatchKind::kData, std::string(20'000, 'x'));
  }

  const auto is_done = [](const RaftGroup* group) {
    return group->committed() == group->store().last().index;
  };
  quiet->append(BatchKind::kData, "small");
  // It travels with the second window, each of which takes 80 ms. A turn for every group takes 1 s.
  CHECK(w.soon([&] { return is_done(quiet); }, 250ms));
  CHECK(w.soon([&] {
    return std::ranges::all_of(leaders, is_done) ||
           !std::ranges::all_of(leaders, &RaftGroup::leads);
  }));
  CHECK(std::ranges::all_of(leaders, &RaftGroup::leads));
}

TEST_CASE("a follower without room is offered entries once a second, and catches up afterwards") {
  RaftWorld w;
  int offers = 0;
  w.spy = [&](const RaftMachine& to, const v1::RaftFrame&, std::size_t bytes) {
    if (&to == &w.c && bytes > 0) ++offers;
  };
  w.c.group().set_has_room(false);

  w.commit("entry");
  w.run_for(2500ms);

  CHECK(offers == 3);
  w.c.group().set_has_room(true);
  CHECK(w.soon([&] { return w.c.has("entry"); }));
}

TEST_CASE("an idle group keeps no entry in memory, even while a follower is away") {
  const bool is_away = GENERATE(false, true);
  RaftWorld w;
  if (is_away) w.kill(w.c);
  w.commit("entry");
  w.run_for(1500ms);

  for (const RaftMachine* machine : {&w.a, &w.b}) {
    machine->group().release(machine->last());
    CHECK(machine->group().store().recent(machine->last()) == nullptr);
  }
  if (is_away) w.start(w.c);
  CHECK(w.soon([&] { return w.c.has("entry"); }));
}

TEST_CASE("a hand-over that fails is tried again within seconds") {
  RaftWorld w;
  w.run_for(1s);
  w.cut_power(w.b);
  w.a.process->mesh.set_disk_full(true);
  LeadFacts facts = w.a.group().lead_facts();
  std::erase_if(facts.others, [&](const LeadFacts::Voter& voter) { return voter.id != w.b.id; });
  REQUIRE(w.a.group().transfer_if_due(facts).to == w.b.id);

  work_for(w, 3s);

  CHECK(w.c.leads());
}

TEST_CASE("many groups that wait for one fast disk do not make it slow") {
  RaftWorld w({.more_groups = 30});
  w.run_for(3s);
  w.a.process->commits.job_time = 10ms;

  for (int i = 0; i < 30; ++i) {
    for (RaftMachine* machine : {&w.a, &w.b, &w.c}) {
      for (const auto& group : machine->process->groups) {
        if (group->takes_entries()) group->append(BatchKind::kData, "entry");
      }
    }
    w.run_for(100ms);
  }

  CHECK(w.a.process->mesh.is_well("a"));
}

TEST_CASE("a disk is reported as slow while it hangs") {
  RaftWorld w;
  w.c.process->commits.hold();
  work_for(w, 2500ms);
  CHECK(w.c.process->mesh.health().disk_slow());
  CHECK_FALSE(w.b.process->mesh.health().disk_slow());

  w.c.process->commits.let_go();

  CHECK(w.soon([&] { return !w.c.process->mesh.health().disk_slow(); }));
}

TEST_CASE("one failed read at the leader does not keep a follower from catching up") {
  RaftWorld w;
  w.kill(w.c);
  w.commit(std::string(2000, 'x'));  // more than the leader keeps in memory
  w.commit("last");
  w.a.disk->fail_read_at(w.a.disk->reads());

  w.start(w.c);

  CHECK(w.soon([&] { return w.c.has("last"); }));
}

}  // namespace sickness_test
