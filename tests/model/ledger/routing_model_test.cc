// Compares ledger and oracle on one queue where unlike agents and consumers compete for unlike tasks
// in nearly every entry. The general generator seldom has so many of them waiting at once.
#include <array>
#include <cstdint>
#include <string>
#include <vector>

#include "common/base/random.h"
#include "tests/model/ledger/checks.h"
#include "tests/model/ledger/oracle.h"
#include "tests/support/catch.h"
#include "tests/support/environment.h"
#include "tests/unit/center/ledger_driver.h"

namespace baton::center::model {
namespace {

class Competition : test::LedgerDriver {
 public:
  Competition(std::uint64_t seed, Mistake mistake) : random_(seed), oracle_(mistake) {
    for (std::uint64_t n = 1; n <= kSessions; ++n) {
      AttachSession command{test::session_of(n), ConnEpoch(1), {}, "a" + std::to_string(n)};
      if (!random_.one_in(4)) {
        command.agent = {2 + below(8), some({"", "a", "B"}, 2), some({"y", "X", "xy"}, 2)};
        command.agent->types.emplace_back("c");
      }
      send(home(n), command);
    }
    for (const Entry& entry : log()) oracle_.apply(entry);
  }

  Complaint compare() {
    for (int i = 0; i < 300; ++i) {
      step();
      claims_.insert(claims_.end(), grants().begin(), grants().end());
      if (Complaint c = compare_effects(effects(), oracle_.apply(log().back()))) return c;
      if (random_.one_in(30)) restart();
    }
    return {};
  }

 private:
  static constexpr std::uint64_t kSessions = 6;

  std::uint32_t below(std::uint64_t end) { return static_cast<std::uint32_t>(random_.below(end)); }
  std::vector<std::string> some(std::vector<std::string> words, std::uint64_t one_in) {
    std::erase_if(words, [&](const std::string&) { return !random_.one_in(one_in); });
    return words;
  }
  [[nodiscard]] Incarnation home(std::uint64_t n) const { return managers_[n % 2].incarnation; }

  // Applies one entry.
  void step() {
    const std::uint64_t n = 1 + below(kSessions);
    const std::uint32_t dice = below(100);
    if (dice < 45 && !claims_.empty()) return end_claim();
    if (dice < 60) return produce();
    if (dice < 85) {
      credit_[n] += 1 + below(4);
      send(home(n), demand_of(n, credit_[n]));
    } else if (dice < 90) {
      send(home(n), SessionHeartbeat{test::session_of(n), {}, AgentLoad{below(101), below(50)}});
    } else if (dice < 93) {
      tick(Millis(300));
    } else {
      send(Incarnation(), SetQueue{"q",
                                   {.max_per_fair_key = below(4),
                                    .paused = random_.one_in(6),
                                    .ageing = below(3),
                                    .strategy = static_cast<Strategy>(below(3))}});
    }
  }

  void produce() {
    std::vector<CreatedRun> runs(1 + below(3));
    for (CreatedRun& run : runs) {
      run.count = 1 + below(2);
      run.queue = "q";
      run.priority = 4 + below(3);
      run.options.type = std::array{"", "a", "A", "b", "c"}[below(5)];
      run.options.labels = some({"x", "Y", "xy"}, 6);
      run.options.fair_key = std::array{"", "f", "g", "h"}[below(4)];
      if (!run.options.fair_key.empty()) run.options.fair_weight = below(4);
    }
    create(managers_[below(2)], runs);
  }

  void end_claim() {
    const auto at = claims_.begin() + below(claims_.size());
    const Grant grant = *at;
    claims_.erase(at);
    if (random_.one_in(20)) {
      send(grant.manager, GiveBack{grant.task, grant.token, GiveBackReason::kUnreachable});
      return;
    }
    const OperationKind kind = random_.one_in(5) ? OperationKind::kRelease : OperationKind::kAck;
    send(grant.manager,
         SessionOperations{grant.session, OpSeq(), {operation(++seq_, kind, grant)}});
  }

  Random random_;
  Oracle oracle_;
  std::array<test::TestManager, 2> managers_{manager(1), manager(2)};
  std::array<std::uint64_t, kSessions + 1> credit_{};
  std::vector<Grant> claims_;
  std::uint64_t seq_ = 0;
};

TEST_CASE("the ledger routes as the oracle does", "[routing]") {
  const std::uint64_t runs = testing::number_from_environment("BATON_MODEL_RUNS", 6);
  for (std::uint64_t seed = 1; seed <= runs; ++seed) {
    INFO("seed " << seed);
    REQUIRE(Competition(seed, Mistake::kNone).compare().value_or("") == "");
  }
}

TEST_CASE("the comparison finds each mistake in routing", "[routing]") {
  const Mistake mistake =
      GENERATE(Mistake::kAnyType, Mistake::kAnyLabels, Mistake::kNoRandom, Mistake::kNoLeastLoad);
  bool found = false;
  for (std::uint64_t seed = 1; seed <= 16 && !found; ++seed)
    found = Competition(seed, mistake).compare().has_value();
  INFO("mistake " << static_cast<int>(mistake));
  CHECK(found);
}

}  // namespace
}  // namespace baton::center::model
