// Tests the order of the rules on who should lead, and that they never pass the lead in a circle.
#include "common/raft/lead_choice.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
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
  shorter.is_online = false;
  CHECK(choice().reason == kStays);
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

constexpr std::size_t kVotersMax = 4;  // Three copies, and the one that replaces a copy in a move.
constexpr std::size_t kNobody = kVotersMax;

enum class State : std::uint8_t {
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
enum class Disk : std::uint8_t { kWell, kRecovering, kBad };

struct Machine {
  State state;
  Disk disk;
};

std::vector<Machine> machines_of(const std::vector<State>& states, const std::vector<Disk>& disks) {
  std::vector<Machine> machines;
  for (const State state : states) {
    for (const Disk disk : disks) machines.push_back({state, disk});
  }
  return machines;
}

// The centers and a closed shard have neither an owner nor topics.
struct Kind {
  bool has_owner = false;  // It is the first voter.
  bool has_stuck_result = false;
  bool is_topic = false;
  std::array<int, kVotersMax> other_topics{};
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
  std::vector<Machine> machines;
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
              .is_online = state != State::kCutOff && state != State::kDrainedAndCutOff,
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

std::string describe(const World& world) {
  std::string text = "leaving " + std::to_string(world.leaving) + "; states and disks";
  for (const auto [state, disk] : world.machines)
    text += " " + std::to_string(static_cast<int>(state)) + "/" +
            std::to_string(static_cast<int>(disk));
  return text;
}

class Search {
 public:
  // Returns true if the lead can return to a voter that has handed it over.
  bool finds_circle(const World& world) {
    const std::size_t count = world.machines.size();
    facts_.others.resize(count - 1);
    for (std::size_t i = 0; i < count; ++i) voters_[i] = voter_of(world, i);
    std::array<unsigned, kVotersMax> reaches{};  // one bit for each voter
    for (std::size_t i = 0; i < count; ++i) reaches[i] = next_leaders(world, i);
    for (std::size_t via = 0; via < count; ++via) {
      for (unsigned& reached : reaches) {
        if ((reached >> via & 1U) != 0) reached |= reaches[via];
      }
    }
    for (std::size_t i = 0; i < count; ++i) {
      if ((reaches[i] >> i & 1U) != 0) return true;
    }
    return false;
  }

  std::set<LeadReason> reasons;  // all that have been given

 private:
  // Asks from this leader's view, at each stage of its term and with the first other voter ahead or behind. The pause
  // between two hand-overs for sickness is left out, so that it cannot be what ends a circle.
  unsigned next_leaders(const World& world, std::size_t leader) {
    const auto [state, disk] = world.machines[leader];
    facts_.self = voters_[leader];
    facts_.self.topics_led += world.kind.is_topic ? 1 : 0;
    for (std::size_t i = 0; i < facts_.others.size(); ++i) {
      facts_.others[i] = voters_[(leader + 1 + i) % world.machines.size()];
      facts_.others[i].stored = Lsn(2 + i);
    }
    facts_.sync_hangs = state == State::kHangs;
    facts_.is_stopping = state == State::kStops;
    facts_.is_unreached = state == State::kDown;
    facts_.lacks_center = state == State::kCutOff || state == State::kDrainedAndCutOff;
    facts_.is_sick = disk == Disk::kBad;
    unsigned next = 0;
    for (unsigned stage = 0; stage < 8; ++stage) {
      facts_.paused_until = (stage & 1U) != 0 ? kNow + 1s : kNow;
      facts_.is_accepted = (stage & 2U) != 0;
      facts_.others[0].stored = Lsn((stage & 4U) != 0 ? 9 : 1);
      facts_.owner = world.kind.has_owner && facts_.is_accepted ? kFounder : MemberId();
      facts_.self.is_leaving = leader == world.leaving && facts_.is_accepted;
      const LeadChoice choice = choose_leader(facts_, kNow);
      if (choice.reason != last_reason_) reasons.insert(choice.reason);
      last_reason_ = choice.reason;
      if (!choice.to && should_not_rest_here())
        FAIL("it rests without a center: " << describe(world));
      if (choice.to) next |= 1U << (choice.to.value() - 1);
    }
    // A leader that stops exits once it has handed over. That leads to a world in which it is down.
    return facts_.is_stopping ? 0 : next;
  }

  // A leader without a center serves nobody, so it must not keep the lead from a voter that can serve.
  [[nodiscard]] bool should_not_rest_here() const {
    const auto can_serve = [](const Voter& voter) { return voter.ready_since == kNow - 1min; };
    return facts_.lacks_center && facts_.paused_until <= kNow &&
           std::ranges::any_of(facts_.others, can_serve);
  }

  std::array<Voter, kVotersMax> voters_;
  LeadFacts facts_;
  LeadReason last_reason_ = kStuckResult;
};

// Tries each of the `choices` for each of the world's machines from `index` on.
void search_all(Search& search, World& world, const std::vector<Machine>& choices,
                std::size_t index = 0) {
  if (index == world.machines.size()) {
    if (search.finds_circle(world)) FAIL(describe(world));
    return;
  }
  for (const Machine machine : choices) {
    world.machines[index] = machine;
    search_all(search, world, choices, index + 1);
  }
}

TEST_CASE("the lead comes to rest in every combination of the states of two or three voters") {
  using enum State;
  const std::size_t kind = GENERATE(range(std::size_t{0}, std::size(kKinds)));
  CAPTURE(kind);
  const std::vector<Machine> machines = machines_of(
      {kReady, kJustReady, kStalled, kCutOff, kDrained, kDrainedAndCutOff, kStops, kHangs, kDown},
      {Disk::kWell, Disk::kRecovering, Disk::kBad});
  Search search;
  for (const std::size_t voters : {2U, 3U}) {
    for (std::size_t leaving = 0; leaving <= voters; ++leaving) {
      World world{std::vector<Machine>(voters), kKinds[kind], leaving < voters ? leaving : kNobody};
      search_all(search, world, machines);
    }
  }

  std::set<LeadReason> expected{kStays,       kSyncHangs, kStopping, kUnreached,
                                kCannotServe, kSick,      kLeaving};
  if (kKinds[kind].has_owner) expected.insert(kOwner);
  if (kKinds[kind].is_topic) expected.insert(kSpread);
  CHECK(search.reasons == expected);
}

// It leaves out the voters that stop, hang or are down, because no rule gives them the lead twice.
TEST_CASE("the lead comes to rest among the four voters of a move") {
  using enum State;
  const std::size_t kind = GENERATE(range(std::size_t{0}, std::size(kKinds)));
  CAPTURE(kind);
  Search search;
  World world{std::vector<Machine>(kVotersMax), kKinds[kind], kVotersMax - 1};
  search_all(search, world,
             machines_of({kReady, kJustReady, kCutOff, kDrained, kDrainedAndCutOff},
                         {Disk::kWell, Disk::kRecovering, Disk::kBad}));
  CHECK(search.reasons.contains(kLeaving));
}

}  // namespace lead_choice_test
