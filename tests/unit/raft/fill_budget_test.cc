// Tests the bound on what a leader sends to a learner.
#include "common/raft/fill_budget.h"

#include "tests/support/catch.h"

namespace fill_budget_test {

using namespace baton;
using namespace std::chrono_literals;

// Sends messages of 100 bytes while the budget allows it, and returns their bytes.
std::size_t spend(FillBudget& budget) {
  std::size_t bytes = 0;
  for (; budget.allows_sending(); bytes += 100) budget.sent(100);
  return bytes;
}

TEST_CASE("a learner's lag shrinks at the rate, however fast the log is written") {
  const std::size_t written = GENERATE(0U, 50'000U);
  FillBudget budget(4000, MonoTime());
  CHECK(spend(budget) == 2000);
  for (int turn = 1; turn <= 8; ++turn) {
    budget.advance(MonoTime() + turn * 250ms);
    budget.appended(written);
    CHECK(spend(budget) == written + 1000);
  }
}

TEST_CASE("a learner that was away gets no more than one burst") {
  FillBudget budget(4000, MonoTime());
  budget.appended(50'000);
  budget.advance(MonoTime() + 1h);
  budget.forget_appends();

  CHECK(spend(budget) == 2000);
}

TEST_CASE("a large message delays the next one, unless there is no bound") {
  const std::uint64_t rate = GENERATE(0U, 4000U);
  FillBudget budget(rate, MonoTime());
  budget.sent(40'000);

  budget.advance(MonoTime() + 9s);
  CHECK(budget.allows_sending() == (rate == 0));
  budget.advance(MonoTime() + 10s);
  CHECK(budget.allows_sending());
}

}  // namespace fill_budget_test
