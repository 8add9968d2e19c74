// Compares ledger and oracle where plain consumers take many tasks at once.
#include <array>
#include <cstdint>
#include <utility>
#include <vector>

#include "common/base/random.h"
#include "tests/model/ledger/checks.h"
#include "tests/model/ledger/oracle.h"
#include "tests/support/catch.h"
#include "tests/unit/center/ledger_driver.h"

namespace baton::center::model {
namespace {

class Crowd : test::LedgerDriver {
 public:
  Crowd(std::uint64_t sessions, Mistake mistake, Rules rules)
      : LedgerDriver(rules), oracle_(mistake), credit_(sessions + 1) {
    for (std::uint64_t n = 1; n <= sessions; ++n) attach(managers_[n % 2], n);
  }

  // Tasks of three managers arrive while consumers wait at two of them.
  Complaint deal(Random random) {
    for (int round = 0; round < 12; ++round) {
      for (std::uint64_t n = 1; n < credit_.size(); ++n) want(n, random.below(12));
      REQUIRE(set({.paused = random.one_in(3), .ageing = 3}).ok());
      for (int i = 0; i < 2; ++i) {
        const auto count = static_cast<std::uint32_t>(1 + random.below(5 * credit_.size()));
        const std::uint32_t priority = random.one_in(4) ? 6 : 5;
        create(managers_[random.below(3)], count, "q", priority);
        ack_all();
      }
    }
    return compare();
  }

  // A consumer's own tasks overtake a few older ones until they no longer may.
  Complaint overtake() {
    create(managers_[0], 5);
    for (int round = 0; round < 66; ++round) {
      create(managers_[1], 16);
      want(1, 16);
    }
    return compare();
  }

 private:
  void want(std::uint64_t n, std::uint64_t more) {
    demand(managers_[n % 2], n, credit_[n] += more);
    ack_all();
  }

  void ack_all() {
    std::vector<Batch> acks;
    for (const Grant& grant : grants()) {
      const OpSeq answered(seq_++);
      acks.push_back(
          {grant.manager,
           {SessionOperations{
               grant.session, answered, {operation(seq_, OperationKind::kAck, grant)}}}});
    }
    if (!acks.empty()) apply(std::move(acks));
  }

  Complaint compare() {
    Ledger again;
    for (const Entry& entry : log()) {
      if (Complaint c = compare_effects(again.apply(entry), oracle_.apply(entry), entry.rules))
        return c;
    }
    return {};
  }

  Oracle oracle_;
  std::array<test::TestManager, 3> managers_{manager(1), manager(2), manager(3)};
  std::vector<std::uint64_t> credit_;
  std::uint64_t seq_ = 0;
};

TEST_CASE("the ledger deals out runs as the oracle does", "[runs]") {
  const std::uint64_t sessions = GENERATE(3U, 6U, 18U);
  INFO("sessions and seed: " << sessions);
  const Rules rules = GENERATE(Rules::k6, kRulesNewest);
  CHECK(Crowd(sessions, Mistake::kNone, rules).deal(Random(sessions)).value_or("") == "");
  CHECK(Crowd(sessions, Mistake::kNoRuns, rules).deal(Random(sessions)));
}

TEST_CASE("the ledger repays overtakings as the oracle does", "[runs]") {
  CHECK(Crowd(1, Mistake::kNone, Rules::k6).overtake().value_or("") == "");
  CHECK(Crowd(1, Mistake::kNoPayback, Rules::k6).overtake());
  CHECK(Crowd(1, Mistake::kNoLocality, Rules::k6).overtake());
}

}  // namespace
}  // namespace baton::center::model
