// Random faults and changes of the configuration. RaftWorld checks the safety, this file that the group
// recovers. BATON_SEED is the first seed, and BATON_RUNS their number.
#include <algorithm>

#include "tests/support/catch.h"
#include "tests/support/draw.h"
#include "tests/support/environment.h"
#include "tests/unit/raft/raft_world.h"

using namespace baton;
using namespace baton::testing;

namespace {

// Does what a daemon would: it joins when it has been added, and fetches a snapshot if it needs one.
void look_after(RaftWorld& w, RaftMachine& machine) {
  const RaftMachine* leader = w.leader();
  if (leader == nullptr) return;
  const Member* member = leader->group().committed_configuration().find(machine.name);
  if (member != nullptr && member->id > machine.id) return w.seat(machine, member->id);
  if (machine.runs() && machine.group().needs_snapshot())
    static_cast<void>(machine.process->adopt(*leader->process));
}

void change_membership(RaftWorld& w, const RaftMachine& machine) {
  RaftGroup& group = w.leader()->group();
  if (!group.may_change_configuration() || &machine == w.leader()) return;
  const Member* member = group.configuration().find(machine.name);
  if (member == nullptr) return w.begin_change(RaftWorld::addition_of(machine.name));
  if (member->voter) {
    if (w.scheduler.random().one_in(2)) w.begin_change(RaftWorld::removal_of(member->id));
  } else if (group.leadership().state_of(member->id) == MemberState::kUp) {
    w.begin_change(RaftWorld::promotion_of(member->id));
  }
}

void disturb(RaftWorld& w, RaftMachine& machine) {
  Random& random = w.scheduler.random();
  const RaftMachine& other = w.machines.at(random.below(w.machines.size()));
  RaftProcess& process = *machine.process;
  switch (random.below(24)) {
    case 0:
      return w.kill(machine);
    case 1:
      return w.cut_power(machine);
    case 2:
      return machine.disk->crash_at(machine.disk->operations() + 1 + random.below(10));
    case 3:
      return w.isolate(machine);
    case 4:
      return w.network.block(machine.name, other.name);
    case 5:
      return static_cast<void>(w.network.reset_one());
    case 6:
      return static_cast<void>(w.network.cut_one(200));
    case 7:
      return process.loop.pause_until(w.scheduler.now() + sim::up_to(random, 1s));
    case 8:
      return process.commits.hold();
    case 9:
      return process.compact(random.one_in(2));
    case 10:
      if (!machine.leads()) return;
      if (const MemberId next = successor(machine.group().lead_facts()))
        machine.group().leadership().transfer_to(next);
      return;
    case 11:
    case 12:
    case 13:
      return w.network.heal();
    default:
      return process.commits.let_go();
  }
}

void take_a_step(RaftWorld& w) {
  Random& random = w.scheduler.random();
  const auto any = [&]() -> RaftMachine& { return w.machines.at(random.below(w.machines.size())); };
  if (w.leader() != nullptr && w.leader()->group().takes_entries()) {
    if (random.one_in(3)) change_membership(w, any());
    for (std::uint64_t left = random.below(3); left > 0; --left)
      w.append(std::to_string(random.next()));
  }
  w.run_for(sim::up_to(random, 2ms));
  RaftMachine& machine = w.leader() != nullptr && random.one_in(4) ? *w.leader() : any();
  if (machine.runs()) {
    CHECK(machine.process->failure.to_string() == Status().to_string());
    disturb(w, machine);
  } else {
    w.cut_power(machine);
    w.start(machine);
  }
  look_after(w, any());
  w.run_for(sim::up_to(random, random.one_in(2) ? 3ms : 200ms));
}

void end_all_faults(RaftWorld& w) {
  w.network.heal();
  for (RaftMachine& machine : w.machines) {
    machine.disk->crash_at(~std::uint64_t{0});
    machine.runs() ? machine.process->commits.let_go() : w.start(machine);
  }
}

// The rest is long enough for the group to fall quiet.
void disturb_after_rest(RaftWorld& w) {
  end_all_faults(w);
  w.run_for(4s);
  disturb(w, w.machines.at(w.scheduler.random().below(w.machines.size())));
  w.run_for(sim::up_to(w.scheduler.random(), 1s));
}

bool all_members_have_all(RaftWorld& w) {
  const RaftMachine* leader = w.leader();
  return leader != nullptr && std::ranges::all_of(w.machines, [&](const RaftMachine& machine) {
           return leader->group().configuration().find(machine.name) == nullptr ||
                  machine.process->applied.index == leader->last();
         });
}

}  // namespace

TEST_CASE("under random faults all members use the same entries, and afterwards have them all") {
  const std::uint64_t first = number_from_environment("BATON_SEED", 1);
  const std::uint64_t seed =
      GENERATE_COPY(range(first, first + number_from_environment("BATON_RUNS", 8)));
  CAPTURE(seed);
  const v1::Role role = GENERATE(v1::ROLE_CENTER, v1::ROLE_COPY);
  CAPTURE(role);
  RaftWorld w({.voters = 3, .learners = 2, .seed = seed, .role = role});

  for (int step = 0; step < 200; ++step) {
    if (role == v1::ROLE_COPY && step % 40 == 0) disturb_after_rest(w);
    take_a_step(w);
  }

  end_all_faults(w);
  w.run_for(2s);
  w.append("last");
  for (int i = 0; i < 50 && !all_members_have_all(w); ++i) {
    for (RaftMachine& machine : w.machines) look_after(w, machine);
    w.run_for(100ms);
  }
  CHECK(all_members_have_all(w));
}
