// Grants form runs of consecutive tasks and tokens, and stay as fair as single ones.
#include <string>

#include "tests/support/catch.h"
#include "tests/unit/center/ledger_driver.h"

namespace runs_test {

using namespace baton;
using namespace baton::center;
using namespace baton::center::test;

namespace {

// Describes each run of the last entry's grants as session:shard*tasks.
std::string runs_granted(const LedgerDriver& world) {
  const std::vector<Grant>& all = world.grants();
  std::string text;
  for (std::size_t at = 0, count = 0; at < all.size(); at += count) {
    for (count = 1; at + count < all.size(); ++count) {
      const Grant& next = all[at + count];
      if (next.session != all[at].session || next.task.value() != all[at].task.value() + count ||
          next.token.value() != all[at].token.value() + count)
        break;
    }
    text += (at == 0 ? "" : " ") + std::to_string(all[at].session.hi) + ":" +
            std::to_string(all[at].task.shard().value()) + "*" + std::to_string(count);
  }
  return text;
}

struct TwoManagers : LedgerDriver {
  using LedgerDriver::LedgerDriver;

  std::string ask_for(const TestManager& at, std::uint64_t tasks) {
    attach(at, ++sessions);
    demand(at, sessions, tasks);
    return runs_granted(*this);
  }

  TestManager a = manager(1);
  TestManager b = manager(2);
  std::uint64_t sessions = 0;
};

// From level 7, local tasks and consumers have less of an advantage.
struct AtLevel6 : TwoManagers {
  AtLevel6() : TwoManagers(Rules::k6) {}
};

}  // namespace

TEST_CASE_METHOD(AtLevel6, "a lane repays all its overtakings, across a restart too") {
  CreatedRun run;
  run.count = 3000;
  run.queue = "q";
  run.options.fair_key = GENERATE("", "tenant");
  create(a, {run});
  create(b, {run});
  CHECK(ask_for(b, 1000) == "1:2*1000");
  CHECK(ask_for(b, 1000) == "2:2*24 2:1*976");
  restart();
  CHECK(ask_for(b, 100) == "3:1*48 3:2*52");
}

TEST_CASE_METHOD(AtLevel6, "a lane that was drained owes nothing") {
  create(a, 1);
  create(b, 1024);
  CHECK(ask_for(b, 1024) == "1:2*1024");
  CHECK(ask_for(b, 1) == "2:1*1");
  create(a, 10);
  create(b, 10);
  CHECK(ask_for(b, 10) == "3:2*10");
}

TEST_CASE_METHOD(AtLevel6, "waiting consumers get equal shares, each in one piece") {
  for (const TestManager& at : {a, a, b}) ask_for(at, 64);
  SECTION("those at the tasks' manager first, and the odd task goes round") {
    create(a, 41);
    CHECK(runs_granted(*this) == "1:1*20 2:1*20 1:1*1");
    create(a, 41);
    CHECK(runs_granted(*this) == "2:1*20 1:1*20 2:1*1");
    create(a, 60);
    CHECK(runs_granted(*this) == "1:1*23 2:1*23 3:1*14");
  }
  SECTION("but task by task if a limit could leave one of them empty-handed") {
    REQUIRE(set({.max_in_flight = 3}).ok());
    create(a, 40);
    CHECK(runs_granted(*this) == "1:1*1 2:1*1 1:1*1");
  }
  SECTION("or a rate") {
    REQUIRE(set({.max_rate = 30}).ok());
    tick(Millis(1000));
    create(a, 40);
    CHECK(runs_granted(*this) == "1:1*1 2:1*1 1:1*1");
  }
}

TEST_CASE_METHOD(TwoManagers, "shares count the consumers at all managers") {
  for (const TestManager& at : {b, a, a}) ask_for(at, 64);
  create(a, 61);
  CHECK(runs_granted(*this) == "2:1*20 3:1*20 1:1*20 2:1*1");
}

TEST_CASE("older rules alternate between shards and between consumers") {
  TwoManagers world(Rules::k1);
  world.ask_for(world.a, 2);
  world.ask_for(world.a, 2);
  world.create(world.a, 40);
  CHECK(runs_granted(world) == "1:1*1 2:1*1 1:1*1 2:1*1");
  world.create(world.b, 1100);
  world.ask_for(world.b, 1024);
  CHECK(world.ask_for(world.b, 3) == "4:1*1 4:2*1 4:1*1");
}

}  // namespace runs_test
