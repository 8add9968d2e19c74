// The rates of queues and of fairness keys.
#include <map>
#include <set>

#include "tests/support/environment.h"
#include "tests/unit/center/flow_world.h"

namespace baton::center::test::rates_test {
namespace {

using namespace std::chrono_literals;
using enum TaskState;

struct RateWorld : FlowWorld {
  using FlowWorld::FlowWorld;

  // Asks for all tasks, and returns how many it gets at once.
  std::size_t ask_for_all() {
    demand(m, 1, 1'000'000'000);
    return grants().size();
  }
  // Counts the last entry's grants and all that follow from them, and gives their tasks back.
  void take_grants() {
    while (!grants().empty() || ledger().wants_continue()) {
      SessionOperations back{session_of(1), OpSeq(seq), {}};
      for (const Grant& grant : grants()) {
        ++claims_of[grant.task];
        back.operations.push_back(operation(++seq, OperationKind::kRelease, grant));
      }
      apply({{m.incarnation, {back}}, {{}, {Continue{}}}});
    }
  }
  // Claims as fast as it may for a minute. Each tick comes 3 ms after the ledger has asked for it.
  void work_for_a_minute() {
    lead(1, 1h, wall());
    ask_for_all();
    while (ledger().clock() < 1h + 1min) {
      take_grants();
      const Millis gap = ledger().tick_plan().clock_deadline.value_or(2h) + 3ms - ledger().clock();
      wait(gap);
      tick(gap);
    }
  }

  std::map<TaskId, std::int64_t> claims_of;
};

TEST_CASE_METHOD(RateWorld, "in a minute a queue gets its rate, and at most the burst more") {
  const auto [count, period] = GENERATE(
      table<std::uint32_t, Millis>({{5, 1s}, {15, 1s}, {130, 1s}, {100, 1min}, {5000, 1h}}));
  REQUIRE(set({.max_rate_count = count, .max_rate_period = period}).ok());
  const TaskId task = add(m);
  work_for_a_minute();
  CHECK(claims_of[task] >= count * 1min / period);
  CHECK(claims_of[task] <= count * (1min + 100ms) / period + 1);
}

TEST_CASE_METHOD(RateWorld,
                 "in a minute each of 10,000 keys gets its rate, and at most one claim more") {
  const auto count =
      static_cast<std::uint32_t>(testing::number_from_environment("BATON_CLAIMS_A_MINUTE", 2));
  REQUIRE(set({.max_rate_per_fair_key = count, .max_rate_per_fair_key_period = 1min}).ok());
  for (int key = 0; key < 10'000; ++key) add(m, {.fair_key = std::to_string(key)});
  work_for_a_minute();
  REQUIRE(claims_of.size() == 10'000);
  std::set<std::int64_t> counts;
  for (const auto& [task, claimed] : claims_of) counts.insert(claimed);
  CHECK(*counts.begin() >= count);
  CHECK(*counts.rbegin() <= count + 1);
}

TEST_CASE_METHOD(RateWorld, "an idle queue saves up no more than a tenth of a second's claims") {
  REQUIRE(set({.max_rate = 200}).ok());
  ack(run());
  pass(1min);
  create(m, 100);
  CHECK(ask_for_all() == 20);
}

TEST_CASE_METHOD(RateWorld, "a new term and its outage earn no claim") {
  REQUIRE(set(GENERATE(QueueChange{.max_rate = 1}, QueueChange{.max_rate_per_fair_key = 1})).ok());
  lead(1, 1h, wall());
  tick(0ms);
  for (int i = 0; i < 3; ++i) add(m, {.fair_key = "a"});
  CHECK(ask_for_all() == 1);
  restart();
  lead(2, 9h, WallTime{wall().ms + 60'000});
  tick(0ms);
  CHECK(ledger().totals().claimed == 1);
  wait(1s);
  tick(1s);
  CHECK(ledger().totals().claimed == 2);
}

TEST_CASE("a rate holds over the step from level 6 to 7, without a second burst") {
  RateWorld w(Rules::k6);
  REQUIRE(w.set({.max_rate = 200}).ok());
  w.create(w.m, 100);
  CHECK(w.ask_for_all() == 20);
  w.restart();
  w.upgrade();
  for (int i = 0; i < 10; ++i) {
    w.tick(10ms);
    CHECK(w.grants().size() == 2);
  }
}

TEST_CASE_METHOD(FlowWorld,
                 "max_rate shows a slow rate rounded up, and writing that back changes nothing") {
  const auto settings = [this] { return ledger().find_queue("q").value().settings; };
  REQUIRE(set({.max_rate_count = 100, .max_rate_period = 1min}).ok());
  CHECK(settings().max_rate == 2);
  REQUIRE(set({.max_rate = 2}).ok());
  REQUIRE(set({.max_rate = 2, .max_rate_count = 10}).ok());  // The count contradicts it.
  run();
  demand(m, 1, 2);
  CHECK(why(add(m)) == "queue 'q' is limited to 100 claims a minute");
  REQUIRE(set({.max_rate = 3}).ok());
  CHECK(settings().max_rate_count == 3);
  CHECK(settings().max_rate_period == 1s);
}

TEST_CASE_METHOD(RateWorld, "a key at its rate delays no other key") {
  REQUIRE(set({.max_rate_per_fair_key = 5}).ok());
  run({.fair_key = "a"});
  const TaskId limited = add(m, {.priority = 9, .fair_key = "a"});
  CHECK(ask_for_all() == 0);
  CHECK(why(limited) == "fairness key 'a' is limited to 5 claims a second");
  CHECK(state(add(m, {.fair_key = "b"})) == kClaimed);
  CHECK(state(add(m)) == kClaimed);
}

TEST_CASE_METHOD(RateWorld, "a key cannot get round its rate by having no task for a moment") {
  REQUIRE(set({.max_rate_per_fair_key = 1}).ok());
  ack(run({.fair_key = "a"}));
  restart();
  const TaskId next = add(m, {.fair_key = "a"});
  CHECK(ask_for_all() == 0);
  pass(1s);
  CHECK(state(next) == kClaimed);
}

TEST_CASE_METHOD(RateWorld, "a faster rate also applies to a key that has no task at the change") {
  REQUIRE(set({.max_rate_per_fair_key = 1, .max_rate_per_fair_key_period = 24h}).ok());
  ack(run({.fair_key = "a"}));
  REQUIRE(set({.max_rate_per_fair_key_period = 1s}).ok());
  pass(2s);
  CHECK_FALSE(ledger().tick_plan().clock_deadline);  // Nothing of the key is left.
  add(m, {.fair_key = "a"});
  CHECK(ask_for_all() == 1);
}

}  // namespace
}  // namespace baton::center::test::rates_test
