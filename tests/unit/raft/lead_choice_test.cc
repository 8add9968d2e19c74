// Tests the order of the rules on who should lead, and that they never pass the lead in a circle.
#include "common/raft/lead_choice.h"

#include <array>
#include <cstddef>
#include <set>
#include <string>
#include <vector>

#include "tests/support/catch.h"

namespace lead_choice_test {

using namespace baton;
using namespace std::chrono_literals;
using enum LeadReason;
using Voter = LeadFacts::Voter;

constexpr MonoTime kNow(1h);

// A leader, and two voters of which the second has the longer log.
struct Trio {
  [[nodiscard]] LeadChoice choice() const { return choose_leader(facts, kNow); }

  LeadFacts facts{
      .self = {.id = MemberId(1), .stored = Lsn(5)},
      .others = {{.id = MemberId(2), .stored = Lsn(6)}, {.id = MemberId(3), .stored = Lsn(7)}},
      .is_accepted = true};
  Voter& shorter = facts.others[0];
  Voter& longer = facts.others[1];
};

TEST_CASE_METHOD(Trio, "each rule comes before all later ones") {
  CHECK(choice().reason == kStays);
  CHECK_FALSE(choice().to);
  facts.self.topics_led = 2;
  CHECK(choice().reason == kSpread);
  facts.self.is_leaving = true;
  CHECK(choice().reason == kLeaving);
  facts.is_sick = shorter.is_healthier = true;
  CHECK(choice().reason == kSick);
  facts.owner = shorter.id;
  CHECK(choice().reason == kOwner);
  facts.lacks_center = true;
  CHECK(choice().reason == kCannotServe);
  facts.is_unreached = true;
  CHECK(choice().reason == kUnreached);
  facts.is_stopping = true;
  CHECK(choice().reason == kStopping);
  facts.sync_hangs = true;
  CHECK(choice().reason == kSyncHangs);
}

TEST_CASE_METHOD(Trio, "a successor is up, and if possible ready, well and furthest ahead") {
  CHECK(successor(facts) == longer.id);
  longer.is_well = false;
  CHECK(successor(facts) == shorter.id);
  shorter.ready_since.reset();
  CHECK(successor(facts) == longer.id);
  longer.is_up = false;
  CHECK(successor(facts) == shorter.id);
  shorter.is_up = false;
  CHECK_FALSE(successor(facts));
}

TEST_CASE_METHOD(Trio, "a hanging leader hands over only to a voter that has stored more") {
  facts.sync_hangs = true;
  CHECK(choice().to == longer.id);
  facts.self.stored = longer.stored;
  CHECK(choice().reason == kStays);
}

TEST_CASE_METHOD(Trio, "a stopping leader waits until its appends are committed") {
  facts.is_stopping = facts.has_appends = true;
  facts.owner = shorter.id;
  CHECK(choice().reason == kStays);
}

TEST_CASE_METHOD(Trio, "a sick owner gets its shard only if it asks, or if no voter is well") {
  facts.owner = shorter.id;
  shorter.is_well = facts.self.is_well = false;
  CHECK(choice().reason == kStays);
  SECTION("it asks") { shorter.asks_for_lead = true; }
  SECTION("the last voter that is well is down") { longer.is_heard = longer.is_up = false; }
  CHECK(choice().to == shorter.id);
  facts.paused_until = kNow + 1ms;
  CHECK(choice().reason == kStays);
}

TEST_CASE_METHOD(
    Trio, "a leaving leader hands over to a drained voter, but to no other that is not ready") {
  facts.self.is_leaving = true;
  shorter.ready_since = longer.ready_since = std::nullopt;
  CHECK(choice().reason == kStays);
  shorter.is_drained = true;
  CHECK(choice().to == shorter.id);
}

TEST_CASE_METHOD(Trio,
                 "a topic goes to a wanted voter that leads two fewer and has been ready for 5 s") {
  facts.self.topics_led = 3;
  shorter.topics_led = 1;
  longer.topics_led = 2;
  shorter.ready_since = kNow - 5s;
  CHECK(choice().to == shorter.id);
  SECTION("too soon") { shorter.ready_since = kNow - 4999ms; }
  SECTION("unwanted") { shorter.is_wanted = false; }
  CHECK(choice().reason == kStays);
}

TEST_CASE("an owner asks for the lead after a second of a stuck result, or 12 s with a slow disk") {
  const bool is_slow = GENERATE(false, true);
  LeadFacts facts{.self = {.id = kFounder, .is_well = false},
                  .leads = false,
                  .result_refused_for = is_slow ? 12s : 1s,
                  .disk_is_slow = is_slow};
  CHECK(choose_leader(facts, kNow).reason == kStuckResult);
  facts.result_refused_for -= 1ms;
  CHECK(choose_leader(facts, kNow).reason == kStays);
}

// ---- every combination ----

constexpr std::size_t kVoters = 3;
constexpr std::size_t kNobody = kVoters;

enum class State {
  kReady,
  kJustReady,
  kStalled,
  kCutOff,  // from the center
  kDrained,
  kDrainedAndCutOff,
  kStops,
  kHangs,
  kDown,  // to the others. A center whose port is closed may lead all the same.
};
enum class Disk { kWell, kRecovering, kBad };

struct Machine {
  State state;
  Disk disk;
};

std::vector<Machine> all_machines() {
  std::vector<Machine> machines;
  for (int state = 0; state <= static_cast<int>(State::kDown); ++state) {
    for (const Disk disk : {Disk::kWell, Disk::kRecovering, Disk::kBad})
      machines.push_back({static_cast<State>(state), disk});
  }
  return machines;
}

// The centers and a closed shard have neither an owner nor topics.
struct Kind {
  bool has_owner = false;  // It is the first voter.
  bool has_stuck_result = false;
  bool is_topic = false;
  std::array<int, kVoters> other_topics{};
};
// A topic needs each order of the counts only once, because the machines come in every order.
constexpr Kind kKinds[] = {{},
                           {.has_owner = true},
                           {.has_owner = true, .has_stuck_result = true},
                           {.is_topic = true, .other_topics = {0, 0, 1}},
                           {.is_topic = true, .other_topics = {0, 1, 1}},
                           {.is_topic = true, .other_topics = {0, 1, 2}}};

// What stays the same while the lead moves.
struct World {
  std::array<Machine, kVoters> machines;
  Kind kind;
  std::size_t leaving;
};

Voter voter_of(const World& world, std::size_t index) {
  const auto [state, disk] = world.machines[index];
  Voter voter{.id = MemberId(index + 1),
              .stored = Lsn(1),
              .is_heard = state != State::kDown,
              .is_up = state != State::kDown && state != State::kHangs,
              .is_well = disk == Disk::kWell,
              .is_healthier = disk == Disk::kWell,
              .ready_since = std::nullopt,
              .is_drained = state == State::kDrained || state == State::kDrainedAndCutOff,
              .is_wanted = index != world.leaving,
              .is_leaving = index == world.leaving,
              .topics_led = world.kind.other_topics[index]};
  if (state == State::kReady) voter.ready_since = kNow - 1min;
  if (state == State::kJustReady) voter.ready_since = kNow;
  if (index == 0 && world.kind.has_stuck_result) {
    const LeadFacts follower{.self = voter, .leads = false, .result_refused_for = 1min};
    voter.asks_for_lead = choose_leader(follower, kNow).reason == kStuckResult;
  }
  return voter;
}

class Search {
 public:
  // Returns true if the lead can return to a voter that has handed it over.
  bool finds_circle(const World& world) {
    for (std::size_t i = 0; i < kVoters; ++i) voters_[i] = voter_of(world, i);
    std::array<unsigned, kVoters> reaches{};  // one bit for each voter
    for (std::size_t i = 0; i < kVoters; ++i) reaches[i] = next_leaders(world, i);
    for (std::size_t via = 0; via < kVoters; ++via) {
      for (unsigned& reached : reaches) {
        if ((reached >> via & 1U) != 0) reached |= reaches[via];
      }
    }
    for (std::size_t i = 0; i < kVoters; ++i) {
      if ((reaches[i] >> i & 1U) != 0) return true;
    }
    return false;
  }

  std::set<LeadReason> reasons;  // all that have been given

 private:
  // Asks from this leader's view, at each stage of its term and with either voter ahead. The pause
  // between two hand-overs for sickness is left out, so that it cannot be what ends a circle.
  unsigned next_leaders(const World& world, std::size_t leader) {
    const auto [state, disk] = world.machines[leader];
    facts_.self = voters_[leader];
    facts_.self.topics_led += world.kind.is_topic ? 1 : 0;
    facts_.others[0] = voters_[(leader + 1) % kVoters];
    facts_.others[1] = voters_[(leader + 2) % kVoters];
    facts_.sync_hangs = state == State::kHangs;
    facts_.is_stopping = state == State::kStops;
    facts_.is_unreached = state == State::kDown;
    facts_.lacks_center = state == State::kCutOff || state == State::kDrainedAndCutOff;
    facts_.is_sick = disk == Disk::kBad;
    unsigned next = 0;
    for (unsigned stage = 0; stage < 8; ++stage) {
      facts_.paused_until = (stage & 1U) != 0 ? kNow + 1s : kNow;
      facts_.is_accepted = (stage & 2U) != 0;
      facts_.others[0].stored = Lsn((stage & 4U) != 0 ? 3 : 1);
      facts_.others[1].stored = Lsn(2);
      facts_.owner = world.kind.has_owner && facts_.is_accepted ? kFounder : MemberId();
      facts_.self.is_leaving = leader == world.leaving && facts_.is_accepted;
      const LeadChoice choice = choose_leader(facts_, kNow);
      if (choice.reason != last_reason_) reasons.insert(choice.reason);
      last_reason_ = choice.reason;
      if (choice.to) next |= 1U << (choice.to.value() - 1);
    }
    // A leader that stops exits once it has handed over. That leads to a world in which it is down.
    return facts_.is_stopping ? 0 : next;
  }

  std::array<Voter, kVoters> voters_;
  LeadFacts facts_{.others = {{}, {}}};
  LeadReason last_reason_ = kStuckResult;
};

std::string describe(const World& world) {
  std::string text = "leaving " + std::to_string(world.leaving) + "; states and disks";
  for (const auto [state, disk] : world.machines)
    text += " " + std::to_string(static_cast<int>(state)) + "/" +
            std::to_string(static_cast<int>(disk));
  return text;
}

TEST_CASE("the lead comes to rest in every combination of the states of three voters") {
  const std::size_t kind = GENERATE(range(std::size_t{0}, std::size(kKinds)));
  CAPTURE(kind);
  const std::vector<Machine> machines = all_machines();
  Search search;
  for (const Machine first : machines) {
    for (const Machine second : machines) {
      for (const Machine third : machines) {
        for (std::size_t leaving = 0; leaving <= kNobody; ++leaving) {
          const World world{{first, second, third}, kKinds[kind], leaving};
          if (search.finds_circle(world)) FAIL(describe(world));
        }
      }
    }
  }

  std::set<LeadReason> expected{kStays,       kSyncHangs, kStopping, kUnreached,
                                kCannotServe, kSick,      kLeaving};
  if (kKinds[kind].has_owner) expected.insert(kOwner);
  if (kKinds[kind].is_topic) expected.insert(kSpread);
  CHECK(search.reasons == expected);
}

}  // namespace lead_choice_test
