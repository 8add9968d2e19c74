#include "center/service/replicas/configuration_plan.h"

#include <string_view>

#include "common/base/limits.h"
#include "tests/support/catch.h"

using namespace baton;
using namespace baton::center;

namespace {

constexpr std::uint64_t kNextVersion = 100;
const StoreId kNewStore(Uuid{9, 9});

// One letter for each of c1, c2, ...: V is a voter, S a learner, and in lower case it is not up.
ConfigurationFacts facts_of(std::string_view members) {
  ConfigurationFacts facts{.configuration = {.version = kNextVersion}, .up = {}};
  for (const char letter : members) {
    const std::uint64_t id = facts.configuration.members.size() + 1;
    facts.configuration.members.push_back({MemberId(id), "c" + std::to_string(id), "",
                                           StoreId(Uuid{1, id}), letter == 'V' || letter == 'v'});
    if (letter == 'V' || letter == 'S') facts.up.insert(MemberId(id));
  }
  return facts;
}

}  // namespace

TEST_CASE("standbys are promoted one by one, and only on the way to 3 or 5 voters") {
  const auto [members, voters] = GENERATE(table<std::string, std::size_t>({
      {"VS", 1},
      {"VSs", 1},
      {"VSS", 3},
      {"VsSS", 3},
      {"VVS", 3},
      {"VVVS", 3},
      {"VVvS", 3},
      {"VVVSS", 5},
      {"VVvSS", 5},
      {"VvvSS", 3},
      {"VVVVVSS", 5},
  }));
  CAPTURE(members);
  ConfigurationFacts facts = facts_of(members);

  while (const std::optional<Configuration> next = next_configuration(facts)) {
    REQUIRE(next->voters().size() == facts.configuration.voters().size() + 1);
    facts.configuration = *next;
  }

  CHECK(facts.configuration.voters().size() == voters);
}

TEST_CASE("only voters that are up beyond a majority count as tolerated failures") {
  CHECK(facts_of("VSS").tolerates() == 0);
  CHECK(facts_of("VV").tolerates() == 0);
  CHECK(facts_of("VVV").tolerates() == 1);
  CHECK(facts_of("VVvS").tolerates() == 0);
  CHECK(facts_of("Vvv").tolerates() == 0);
  CHECK(facts_of("VVVVV").tolerates() == 2);
}

TEST_CASE("an added center is a standby with a new id, and takes the first empty directory") {
  ConfigurationFacts facts = facts_of("V");

  facts.configuration = with_learner(facts, "new", "host:1").value();
  CHECK(facts.configuration.members.back() == Member{MemberId(kNextVersion), "new", "host:1"});
  CHECK_FALSE(next_configuration(facts));

  facts.empty["new"] = kNewStore;
  facts.configuration = next_configuration(facts).value_or(Configuration{});
  REQUIRE(facts.configuration.members.size() == 2);
  CHECK(facts.configuration.members.back() ==
        Member{MemberId(kNextVersion), "new", "host:1", kNewStore});
  CHECK_FALSE(next_configuration(facts));
}

TEST_CASE("a full cluster takes no further center") {
  CHECK(with_learner(facts_of(std::string(kCentersMax - 1, 'S')), "new", "").ok());
  CHECK(with_learner(facts_of(std::string(kCentersMax, 'S')), "new", "").status().code() ==
        ErrorCode::kConflict);
}

TEST_CASE("an empty directory takes a member's place only as a standby during the founding") {
  ConfigurationFacts facts = facts_of("VVvs");
  facts.empty = {{"c3", kNewStore}, {"c4", kNewStore}};
  CHECK_FALSE(next_configuration(facts));

  facts.configuration.founders = {"c1", "c2", "c3", "c4"};
  Configuration expected = facts.configuration;
  expected.members[3].id = MemberId(kNextVersion);
  expected.members[3].store = kNewStore;

  CHECK(next_configuration(facts) == expected);
}

TEST_CASE("the founding adds each founder, and ends when all are up and promoted") {
  ConfigurationFacts facts = facts_of("VS");
  facts.configuration.founders = {"c1", "c2", "c3"};
  facts.peers = {{"c3", {"host", 3}}};

  facts.configuration = next_configuration(facts).value_or(Configuration{});
  REQUIRE(facts.configuration.members.size() == 3);
  CHECK(facts.configuration.members.back() == Member{MemberId(kNextVersion), "c3", "host:3"});
  CHECK_FALSE(next_configuration(facts));

  facts.up.insert(MemberId(kNextVersion));
  while (const std::optional<Configuration> next = next_configuration(facts))
    facts.configuration = *next;
  CHECK(facts.configuration.voters().size() == 3);
  CHECK(facts.configuration.founders.empty());
}

TEST_CASE("a center is removed only if a majority of the remaining voters is up") {
  CHECK(without_member(facts_of("VVv"), "c3").value().members.size() == 2);
  CHECK(without_member(facts_of("VV"), "c2").ok());
  CHECK(without_member(facts_of("VVvS"), "c4").ok());
  CHECK(without_member(facts_of("VS"), "c1").status().code() == ErrorCode::kConflict);
  CHECK(without_member(facts_of("VVvS"), "c2").status().message() ==
        "without c2, 1 of 2 voters would be up, which is no working majority");
}
