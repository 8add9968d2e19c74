// Tests every transition of a shard's role, and who may append in each state.
#include "manager/core/shard_role.h"

#include <functional>
#include <map>
#include <memory>
#include <sstream>
#include <string>
#include <vector>

#include "tests/support/catch.h"

namespace shard_role_test {

using namespace baton;
using namespace baton::manager;
using enum ShardRole::State;
using Effects = ShardRole::Effects;

// A role that is driven by a text, of which each word changes a fact or is an input.
struct Story {
  explicit Story(const std::string& words) {
    std::istringstream in(words);
    for (std::string word; in >> word;) tell(word);
  }

  void tell(const std::string& word) {
    const auto answer = [this](ErrorCode verdict, bool seals = false) {
      return [=, this] { effects = role->ledger_answered(verdict, seals); };
    };
    const std::map<std::string, std::function<void()>> meanings{
        {"sole", [&] { role = std::make_unique<ShardRole>(ShardId(1), kSole); }},
        {"copy", [&] { role = std::make_unique<ShardRole>(ShardId(1), kFollower); }},
        {"topic", [&] { role = std::make_unique<ShardRole>(ShardId(kShardIdMax), kFollower); }},
        {"registered", [&] { role->registered(false); }},
        {"registered-new", [&] { role->registered(true); }},
        {"unregistered", [&] { role->registration_ended(); }},
        {"replaced", [&] { role->replaced(); }},
        {"grow", [&] { effects = role->begin_growing(); }},
        {"grown", [&] { role->grown(); }},
        {"advance", [&] { effects = role->advance(facts); }},
        {"close", [&] { effects = role->end_lead(); }},
        {"went-back", [&] { role->went_back(); }},
        {"accepted", answer(ErrorCode::kOk)},
        {"accepted-sealed", answer(ErrorCode::kOk, true)},
        {"conflict", answer(ErrorCode::kConflict)},
        {"too-old", answer(ErrorCode::kDataLoss)},
        {"elected", [&] { facts.led_term = last_term = last_term.next(); }},
        {"deposed", [&] { facts.led_term = {}; }},
        {"unsettled", [&] { facts.settled = false; }},
        {"alone", [&] { facts.sole_voter = true; }},
        {"leaving", [&] { facts.leaving = true; }},
        {"closed", [&] { facts.closed = true; }},
        {"reopened", [&] { facts.closed = false; }},
        {"two-voters", [&] { facts.voters = 2; }},
        {"three-voters", [&] { facts.voters = 3; }},
        {"awaits-copies", [&] { facts.awaits_copies = true; }},
        {"center-away", [&] { facts.center_away = kCenterMissed; }},
        {"later", [&] { facts.now += kCenterMissed; }},
    };
    effects = {};
    meanings.at(word)();
  }

  std::unique_ptr<ShardRole> role;
  ShardRole::Facts facts{.settled = true};
  Term last_term;
  Effects effects;  // of the last word
};

struct Row {
  std::string story;
  ShardRole::State state;
  bool appends;
  Effects effects{};
};

TEST_CASE("each transition of a role has its effects, and only three states append") {
  const std::string waiting = "copy registered elected advance ";
  const std::string owner = waiting + "accepted ";
  const std::string new_owner = "copy registered-new elected advance accepted ";
  const std::string keeper = "copy elected advance ";
  const std::string topic = "topic elected advance ";
  const Effects began{.lead_began = true};
  const Effects ended{.lead_ended = true};
  const Effects owning{.lead_began = true, .prepare_appends = true};
  const Effects disowned{.lead_ended = true, .stop_appending = true};
  const std::vector<Row> rows{
      {"sole", kSole, false},
      {"sole registered", kSole, true},
      {"sole registered-new", kSole, false},
      {"sole registered unregistered", kSole, false},
      {"sole registered replaced", kSealed, false},
      {"sole registered grow", kGrowing, false, {.stop_appending = true}},
      {"sole registered grow grow", kGrowing, false},
      {"sole replaced grow", kGrowing, false},
      {"sole registered grow grown", kFollower, false},
      {"sole registered grow grown elected advance", kOwnerWaiting, false, owning},

      {"copy registered advance", kFollower, false},
      {"copy registered close", kFollower, false},
      {"copy registered elected unsettled advance", kFollower, false},
      {"copy registered closed elected advance", kKeeper, false, began},
      {keeper, kKeeper, false, began},
      {keeper + "accepted", kKeeper, false},
      {keeper + "deposed advance", kFollower, false, ended},
      {keeper + "accepted registered advance", kFollower, false, ended},
      {keeper + "accepted registered advance advance", kOwnerWaiting, false, owning},

      {waiting + "later center-away advance", kOwnerWaiting, false},
      {waiting + "too-old", kOwnerWaiting, false, {.report_refusal = true}},
      {waiting + "too-old too-old", kOwnerWaiting, false},
      {waiting + "deposed advance", kFollower, false, disowned},
      {owner, kOwner, true},
      {owner + "center-away advance", kOwner, true},
      {owner + "deposed", kOwner, false},
      {owner + "unregistered", kOwner, false},
      {owner + "deposed advance", kFollower, false, disowned},
      {owner + "elected advance advance", kOwnerWaiting, false, owning},
      {owner + "closed advance", kFollower, false, disowned},
      {owner + "replaced advance advance", kKeeper, false, began},
      {owner + "close", kFollower, false, disowned},
      {new_owner + "two-voters advance", kOwner, false},
      {new_owner + "three-voters advance two-voters advance", kOwner, true},

      {topic, kTopicLeader, false, began},
      {topic + "accepted", kTopicLeader, true},
      {topic + "later", kTopicLeader, true},
      {topic + "center-away", kTopicLeader, true},
      {topic + "alone later center-away", kTopicLeader, false},
      {topic + "conflict later", kTopicLeader, false},
      {topic + "too-old later", kTopicLeader, false},
      {topic + "accepted leaving", kTopicLeader, false},
      {topic + "accepted awaits-copies", kTopicLeader, false},
      {topic + "accepted deposed", kTopicLeader, false},
      {topic + "accepted deposed advance", kFollower, false, ended},
      {topic + "accepted-sealed", kSealed, false, {.report_seal = true}},
      {topic + "accepted-sealed advance accepted-sealed", kSealed, false},
      {topic + "accepted closed advance", kSealed, false},
      {topic + "accepted went-back accepted advance", kSealed, false},
      {topic + "accepted closed advance reopened advance", kTopicLeader, true},
      {topic + "accepted-sealed deposed advance", kFollower, false, ended},
      {"topic closed elected advance", kSealed, false, began},
  };
  for (const Row& row : rows) {
    INFO(row.story);
    const Story story(row.story);
    CHECK(story.role->state() == row.state);
    CHECK(story.role->may_append(story.facts) == row.appends);
    CHECK(story.effects == row.effects);
  }
}

TEST_CASE("a sealed topic still serves reads") {
  const Story story("topic elected advance accepted-sealed");
  CHECK(story.role->may_serve(story.facts));
}

TEST_CASE("ten conflicts in a row are a refusal, until the ledger accepts the leader") {
  Story story("copy elected advance");
  for (int i = 0; i < 9; ++i) story.tell("conflict");
  CHECK_FALSE(story.role->is_refused());
  story.tell("conflict");
  CHECK(story.effects.report_refusal);
  story.tell("accepted");
  CHECK_FALSE(story.role->is_refused());
}

}  // namespace shard_role_test
