// Runs of grants, acks and outcomes at a real center, at the levels with and without runs in entries.
#include "common/base/wire/wire_ledger.h"
#include "tests/support/catch.h"
#include "tests/unit/center_service/center_fixture.h"

namespace baton::center::testing::center_runs_test {
namespace {

// A session that has claimed ten tasks.
struct TenClaims {
  explicit TenClaims(FeatureLevel level, bool runs = true) {
    world.options.first_level = level;
    REQUIRE(world.start_center().ok());
    manager = &world.join_manager("m1");
    manager->takes_runs = runs;
    world.reconnect(*manager);
    manager->send({created(*manager, Offset(1), 10, "mail")});
    manager->send({attach(kSession, 1), demand(kSession, 1, 1, "mail", 10)});
    world.run(10ms);
  }
  // Acks `count` claims, from the one with the index `from` on.
  [[nodiscard]] v1::Command acks(std::uint64_t seq, std::uint32_t from, std::uint32_t count) const {
    v1::Command command = ack(kSession, seq, manager->grants.at(0));
    v1::LedgerOperation& run = *command.mutable_operations()->mutable_operation(0);
    run.set_task(run.task() + from);
    run.set_token(run.token() + from);
    run.set_count(count);
    return command;
  }
  [[nodiscard]] std::string outcomes_of(const v1::Command& command) const {
    const v1::ChannelOutcomes answer = manager->send({command});
    if (answer.code() != v1::OK) return v1::ErrorCode_Name(answer.code());
    std::string text;
    for (const v1::OperationOutcome& run : answer.outcome(0).operations().outcome()) {
      text += (text.empty() ? "" : ", ") + std::to_string(run.seq()) + "+" +
              std::to_string(run_size(run)) + " " + v1::ErrorCode_Name(run.code());
    }
    return text;
  }

  CenterWorld world;
  TestManager* manager = nullptr;
};

TEST_CASE("each ack of a run has its own outcome, which a resend gets again", "[runs]") {
  TenClaims claims(GENERATE(FeatureLevel::k1, FeatureLevel::k5, FeatureLevel::k6));
  REQUIRE(claims.manager->grants.size() == 1);
  CHECK(claims.manager->grants[0].count() == 10);
  v1::Command release = claims.acks(1, 3, 0);
  release.mutable_operations()->mutable_operation(0)->set_kind(v1::RELEASE);
  REQUIRE(claims.outcomes_of(release) == "1+1 OK");

  CHECK(claims.outcomes_of(claims.acks(2, 0, 6)) == "2+3 OK, 5+1 CLAIM_SUPERSEDED, 6+2 OK");
  claims.world.restart_center();
  claims.world.reconnect(*claims.manager);
  CHECK(claims.outcomes_of(claims.acks(4, 2, 8)) == "4+1 OK, 5+1 CLAIM_SUPERSEDED, 6+6 OK");
}

TEST_CASE("a manager that did not announce runs gets single items", "[runs]") {
  const TenClaims claims(kFeatureLevelNewest, false);
  CHECK(claims.manager->grants.size() == 10);
  CHECK(claims.outcomes_of(claims.acks(1, 0, 2)) == "1+1 OK, 2+1 OK");
}

TEST_CASE("the center refuses a bad count without unfolding it", "[runs]") {
  const TenClaims claims(kFeatureLevelNewest);
  CHECK(claims.outcomes_of(claims.acks(1, 0, 1025)) == "1+1 INVALID_ARGUMENT");
  CHECK(claims.outcomes_of(claims.acks(1, 0, UINT32_MAX)) == "INVALID_ARGUMENT");
  const std::vector<v1::Command> flood(17, claims.acks(1, 0, 1024));
  CHECK(claims.manager->send(flood).code() == v1::INVALID_ARGUMENT);
  v1::Command nameless = claims.acks(1, 0, 2);
  nameless.mutable_operations()->clear_session();
  CHECK(claims.outcomes_of(nameless) == "1+1 INVALID_ARGUMENT, 2+1 INVALID_ARGUMENT");
  CHECK(claims.outcomes_of(claims.acks(1, 0, 10)) == "1+10 OK");
}

}  // namespace
}  // namespace baton::center::testing::center_runs_test
