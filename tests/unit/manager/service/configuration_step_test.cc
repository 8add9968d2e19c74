// Tests a leader's steps from its configuration towards the copies that the ledger wants.
#include "manager/service/copies/configuration_step.h"

#include <string>

#include "tests/support/catch.h"

namespace configuration_step_test {

using namespace baton;
using namespace baton::manager;

// Both texts have a letter for each copy, and the first copy leads. In `members` V is a voter, S a
// learner and - no member; in lower case it is down. In `ledger` W is wanted, w too but not known as
// a member, and - unwanted; copies beyond its end are unknown. Returns the next members.
// The member b is a voter that is behind, and r in `ledger` is a copy whose manager was removed.
std::string step(const std::string& members, const std::string& ledger,
                 std::size_t enough_voters = kCopiesOfShard, std::size_t copies = kCopiesOfShard,
                 bool is_reported = true) {
  Configuration configuration;
  configuration.version = is_reported ? 0 : 1;
  v1::ShardPlace place;
  place.set_last_copy(ledger.size());
  for (std::size_t i = 0; i < members.size(); ++i) {
    if (members[i] != '-')
      configuration.members.push_back(
          {MemberId(i + 1), "m", "", {}, std::toupper(members[i]) != 'S'});
    if (i >= ledger.size()) continue;
    v1::PlacedCopy& copy = *place.add_copy();
    copy.set_id(i + 1);
    copy.set_name(ledger[i] == 'r' ? "" : "m");
    copy.set_wanted(std::toupper(ledger[i]) == 'W');
    copy.set_member(ledger[i] != 'w');
  }
  const auto is_up = [&](MemberId id) { return std::isupper(members[id.value() - 1]) != 0; };
  const auto is_down = [&](MemberId id) { return !is_up(id) && members[id.value() - 1] != 'b'; };
  const ConfigurationStep next = next_configuration_step(configuration, MemberId(1), place, is_up,
                                                         is_down, enough_voters, copies);
  if (!next.next) return next.leaving ? "hand over" : "stay";
  std::string text(members.size(), '-');
  for (const Member& member : next.next->members)
    text[member.id.value() - 1] = member.voter ? 'V' : 'S';
  return text;
}

TEST_CASE("a shard grows by standbys, which vote once both have caught up") {
  CHECK(step("V--", "Www") == "VS-");
  CHECK(step("VS-", "WWw") == "VSS");
  CHECK(step("VSs", "WWW") == "stay");
  CHECK(step("VSS", "WWW") == "VVS");
  CHECK(step("VVS", "WWW") == "VVV");
  CHECK(step("VVV", "WWW") == "stay");
}

TEST_CASE("if two voters are enough, a standby votes without waiting for the other") {
  CHECK(step("VSs", "WWW", 2) == "VVS");
  CHECK(step("VsS", "WWW", 2) == "VSV");
  CHECK(step("VS", "WW", 2) == "VV");
  CHECK(step("VS", "WW", 3) == "stay");
  CHECK(step("VS", "Ww", 2) == "stay");
  CHECK(step("Vss", "WWW", 2) == "stay");
  CHECK(step("VVs", "WWW", 2) == "stay");
  CHECK(step("VVS", "WWW", 2) == "VVV");
}

TEST_CASE("a standby does not vote before the ledger knows it as a member") {
  CHECK(step("VVS", "WWw") == "stay");
}

TEST_CASE("an unwanted voter that is up leaves last, and only while all voters are up") {
  CHECK(step("VVV-", "WW-w") == "VVVS");
  CHECK(step("VVVs", "WW-W") == "stay");
  CHECK(step("VVVS", "WW-W") == "VVVV");
  CHECK(step("VvVV", "WW-W") == "stay");
  CHECK(step("VVVV", "WW-W") == "VV-V");
  CHECK(step("VVVV", "-WWW") == "hand over");
}

TEST_CASE("an unwanted standby or removed voter leaves first, but never the second voter") {
  CHECK(step("VVS-", "WW-w") == "VV--");
  CHECK(step("VVv-", "WWrw") == "VV--");
  CHECK(step("Vv", "Wr") == "stay");
}

TEST_CASE("a dead voter that may return stays until its successor has caught up") {
  CHECK(step("VVv-", "WW-w") == "VVVS");
  CHECK(step("VVvs", "WW-W") == "stay");
  CHECK(step("VVvS", "WW-W") == "VV-S");
}

TEST_CASE("a dead voter stays while a second one is dead, since either may be the one to return") {
  CHECK(step("Vvv-", "WWrw") == "VVVS");
  CHECK(step("VvvS", "WW-W") == "VVVV");
}

TEST_CASE("an unwanted voter that stays behind leaves once its successor votes") {
  CHECK(step("VVbs", "WW-W") == "stay");
  CHECK(step("VVbV", "WW-W") == "VV-V");
  CHECK(step("VbVV", "WW-W") == "stay");
}

TEST_CASE("the target of a single copy learns, votes and leads, and then the source leaves") {
  CHECK(step("V-", "-w", 2, 1) == "VS");
  CHECK(step("Vs", "-W", 2, 1) == "stay");
  CHECK(step("VS", "-W", 2, 1) == "VV");
  CHECK(step("Vb", "-W", 2, 1) == "stay");
  CHECK(step("VV", "-W", 2, 1) == "hand over");
  CHECK(step("VV", "W-", 2, 1, /*is_reported=*/false) == "stay");
  CHECK(step("VV", "W-", 2, 1) == "V-");
}

TEST_CASE("a member that is newer than the leader's list stays") {
  CHECK(step("VVVS", "WWW") == "stay");
}

}  // namespace configuration_step_test
