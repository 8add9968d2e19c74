// Who gets a task: types, labels, strategies, and what explain says about them.
#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "tests/support/catch.h"
#include "tests/unit/center/ledger_driver.h"

namespace routing_test {

using namespace baton;
using namespace baton::center;
using namespace baton::center::test;
using namespace std::chrono_literals;

namespace {

struct RoutingWorld : LedgerDriver {
  using Tasks = std::vector<TaskId>;

  explicit RoutingWorld(Rules rules = kRulesNewest) : LedgerDriver(rules) {}

  // Both start session n with credit for all its slots, and return what it gets at once.
  Tasks agent(std::uint64_t n, const AgentProfile& profile, const TestManager* at = nullptr) {
    const TestManager& home = at == nullptr ? m : *at;
    const AttachSession command{session_of(n),           ConnEpoch(1), {},
                                "a" + std::to_string(n), false,        profile};
    REQUIRE(ask<AttachOutcome>(home.incarnation, command).status.ok());
    demand(home, n, profile.slots);
    return granted();
  }
  Tasks consumer(std::uint64_t n, std::uint64_t slots) {
    attach(m, n);
    demand(m, n, slots);
    return granted();
  }
  void report(std::uint64_t n, AgentLoad load) {
    REQUIRE(ask<HeartbeatOutcome>(m.incarnation, SessionHeartbeat{session_of(n), {}, load})
                .status.ok());
  }

  static CreatedRun run_of(std::uint32_t count, TaskOptions options) {
    CreatedRun run;
    run.count = count;
    run.queue = "q";
    run.priority = std::exchange(options.priority, kPriorityDefault);
    run.options = std::move(options);
    return run;
  }
  void fill(std::uint32_t count, TaskOptions options) {
    create(m, {run_of(count, std::move(options))});
  }

  [[nodiscard]] Tasks granted() const {
    Tasks tasks;
    for (const Grant& grant : grants()) tasks.push_back(grant.task);
    return tasks;
  }
  // These three describe the last entry's grants, with one character for each.
  [[nodiscard]] std::string takers() const {
    std::string text;
    for (const Grant& grant : grants()) text += std::to_string(grant.session.hi);
    return text;
  }
  [[nodiscard]] std::string priorities() const {
    std::string text;
    for (const TaskId task : granted()) text += std::to_string(view(task).priority);
    return text;
  }
  [[nodiscard]] std::string fair_keys() const {
    std::string text;
    for (const TaskId task : granted()) text += view(task).fair_key;
    return text;
  }
  Explanation why(TaskId task) { return ledger().explain(task, 0ms).value(); }

  TestManager m = manager(1);
};

}  // namespace

TEST_CASE_METHOD(RoutingWorld, "an agent needs the type and all labels, in any case", "[routing]") {
  const TaskId both = add(m, {.type = "SHELL", .labels = {"zone=eu", "GPU", "gpu"}});
  const TaskId gpu = add(m, {.type = "SHELL", .labels = {"gpu"}});
  const TaskId mail = add(m, {.type = "mail"});
  const TaskId shell = add(m, {.type = "Shell"});
  const TaskId bare = add(m);
  const TaskId only_label = add(m, {.labels = {"gpu"}});
  if (GENERATE(false, true)) restart();
  CHECK(view(both).labels == std::vector<std::string>{"gpu", "zone=eu"});
  CHECK(view(shell).type == "Shell");
  CHECK(agent(1, {9, {"shell"}, {"Gpu", "zone=us"}}) == Tasks{gpu, shell});
  CHECK(agent(2, {9, {""}}) == Tasks{bare});
  CHECK(consumer(3, 9) == Tasks{mail});
  CHECK(agent(4, {9, {"", "SHELL"}, {"zone=eu", "ssd", "gpu"}}) == Tasks{both, only_label});
}

TEST_CASE_METHOD(RoutingWorld, "arriving tasks pass those that nobody can take", "[routing]") {
  consumer(1, 1);
  agent(2, {1, {"a"}});
  agent(3, {9, {"b"}});
  create(m, {run_of(5, {.type = "a"}), run_of(1, {}), run_of(2, {.type = "b"})});
  CHECK(takers() == "1233");
}

TEST_CASE_METHOD(RoutingWorld, "asking for a task by id does not get around its labels",
                 "[routing]") {
  const TaskId task = add(m, {.labels = {"gpu"}});
  attach(m, 1);
  REQUIRE(tell(m.incarnation, demand_of(1, 1, "q", 1, 1, 30s, task)).ok());
  CHECK(state(task) == TaskState::kReady);
}

TEST_CASE_METHOD(RoutingWorld, "a redriven task still has its labels", "[routing]") {
  const TaskId task = add(m, {.labels = {"gpu"}});
  act(TaskAction::kKill, task);
  restart();
  act(TaskAction::kRedrive, task);
  CHECK(consumer(1, 1).empty());
  CHECK(agent(2, {1, {""}, {"gpu"}}) == Tasks{task});
}

TEST_CASE("typed tasks of older entries and snapshots are routed", "[routing]") {
  RoutingWorld w(Rules::k5);
  w.fill(3, {.type = "mail"});
  const TaskId shell = w.add(w.m, {.type = "SHELL"});
  w.fill(3, {});
  if (GENERATE(false, true)) w.restart();
  w.upgrade();
  CHECK(w.agent(1, {9, {"shell"}}) == std::vector{shell});
}

TEST_CASE_METHOD(RoutingWorld, "ageing ignores the tasks and grants of others", "[routing]") {
  REQUIRE(set({.ageing = 1}).ok());
  for (const std::uint32_t priority : {9U, 4U}) fill(50, {.priority = priority, .type = "other"});
  for (const std::uint32_t priority : {5U, 3U}) fill(50, {.priority = priority, .type = "mine"});
  agent(1, {20, {"other"}});
  agent(2, {6, {"mine"}});
  CHECK(priorities() == "553553");
}

TEST_CASE_METHOD(RoutingWorld, "fairness keys share an agent across its types", "[routing]") {
  fill(9, {.fair_key = "x", .type = "other"});
  fill(2, {.fair_key = "a", .fair_weight = 2, .type = "one"});
  fill(9, {.fair_key = "a", .fair_weight = 2, .type = "two"});
  fill(9, {.fair_key = "b", .type = "one"});
  if (GENERATE(false, true)) restart();
  REQUIRE(set({.max_per_fair_key = 4}).ok());
  agent(1, {20, {"one", "two"}});
  CHECK(fair_keys() == "aabaabbb");
}

TEST_CASE_METHOD(RoutingWorld, "a key saves up no turns while nobody serves it", "[routing]") {
  fill(1, {.fair_key = "a", .labels = {"gpu"}});
  fill(100, {.fair_key = "b"});
  consumer(1, 50);
  fill(100, {.fair_key = "a"});
  consumer(2, 6);
  CHECK(fair_keys() == "aababa");
}

TEST_CASE_METHOD(RoutingWorld, "a series waits for its first task's agent", "[routing]") {
  const TaskId first = add(m, {.order_key = "k", .type = "a"});
  const TaskId second = add(m, {.order_key = "k", .type = "b"});
  CHECK(agent(1, {9, {"b"}}).empty());
  REQUIRE(agent(2, {9, {"a"}}) == Tasks{first});
  operate(m, 2, operation(1, OperationKind::kAck, grants()[0]));
  CHECK(view(second).consumer == "a1");
}

// If each grant passed the tasks in front, this would take billions of steps.
TEST_CASE_METHOD(RoutingWorld, "a million unservable tasks hold up nobody", "[routing]") {
  for (int i = 0; i < 250; ++i) fill(4000, {.type = "a", .labels = {"gpu"}});
  CHECK(ledger().totals().memory_bytes < 2'000'000);
  fill(2000, {.type = "a"});
  CHECK(agent(1, {1000, {"a"}}).size() == 1000);
  CHECK(consumer(2, 1024).size() == 1000);
}

TEST_CASE_METHOD(RoutingWorld, "a plain consumer takes many types in order", "[routing]") {
  std::vector<CreatedRun> runs;
  for (int i = 1000; i > 0; --i)
    runs.push_back(run_of(1, {.type = i % 7 == 0 ? "" : std::to_string(i)}));
  create(m, runs);
  const Tasks tasks = consumer(1, 1000);
  CHECK(tasks.size() == 1000);
  CHECK(std::is_sorted(tasks.begin(), tasks.end()));
}

TEST_CASE_METHOD(RoutingWorld, "agents at different managers take turns", "[routing]") {
  const TestManager other = manager(2);
  agent(1, {9, {"a"}}, &other);
  agent(2, {9, {"a"}});
  consumer(3, 9);
  fill(7, {.type = "a"});
  CHECK(takers() == "1231231");
}

TEST_CASE_METHOD(RoutingWorld, "least-load prefers the idle agent but spreads a burst",
                 "[routing]") {
  REQUIRE(set({.strategy = Strategy::kLeastLoad}).ok());
  for (std::uint64_t n = 1; n <= 3; ++n) agent(n, {4, {"a"}});
  report(1, {.memory_percent = 70});
  report(2, {.cpu_percent = 10});
  report(3, {.cpu_percent = 5});
  restart();
  fill(7, {.type = "a"});
  CHECK(takers() == "3232321");
}

TEST_CASE("random is even, has no turns and repeats in a replay", "[routing]") {
  const auto draw = [](bool restarts) {
    RoutingWorld w;
    REQUIRE(w.set({.strategy = Strategy::kRandom}).ok());
    for (std::uint64_t n = 1; n <= 3; ++n) w.agent(n, {900, {"a"}});
    if (restarts) w.restart();
    w.fill(900, {.type = "a"});
    return w.takers();
  };
  const std::string takers = draw(false);
  CHECK(takers == draw(true));
  for (const char n : {'1', '2', '3'}) {
    CHECK(std::ranges::count(takers, n) > 250);
    CHECK(takers.find(std::string(3, n)) != std::string::npos);
  }
}

TEST_CASE_METHOD(RoutingWorld, "strategy and log_bytes have ranges", "[routing]") {
  CHECK_FALSE(set({.strategy = static_cast<Strategy>(200)}).ok());
  CHECK_FALSE(set({.log_bytes = kLogBytesMax + 1}).ok());
  REQUIRE(set({.log_bytes = kLogBytesMax}).ok());
  restart();
  CHECK(ledger().find_queue("q").value().settings.log_bytes == kLogBytesMax);
}

TEST_CASE_METHOD(RoutingWorld, "explain says what no agent serves", "[routing]") {
  const TaskId typed = add(m, {.type = "SHELL"});
  const TaskId labelled = add(m, {.type = "a", .labels = {"gpu"}});
  CHECK(why(typed).because == ExplainCode::kNoConsumer);
  CHECK(why(typed).sentence ==
        "no consumer waits for it, and no live agent of queue 'q' serves type 'SHELL'");
  agent(1, {1, {"a"}});
  CHECK(why(typed).because == ExplainCode::kNoAgent);
  CHECK_THAT(why(typed).sentence, Catch::EndsWith("type 'SHELL': 'a1' serves other types"));
  consumer(2, 9);
  CHECK(why(labelled).because == ExplainCode::kNoAgent);
  CHECK_THAT(why(labelled).sentence, Catch::EndsWith("has the label gpu: 'a1' lacks a label"));
}

TEST_CASE_METHOD(RoutingWorld, "explain says why fitting agents take nothing", "[routing]") {
  for (std::uint64_t n = 1; n <= 3; ++n) agent(n, {1, {"a"}});
  agent(4, {1, {"b"}});
  report(2, {.draining = true});
  report(3, {.overloaded = true});
  add(m, {.type = "a"});
  const TaskId task = add(m, {.type = "a"});
  CHECK(why(task).because == ExplainCode::kNoConsumer);
  // The page recognises this sentence by its first two words, because no code of its own says it.
  CHECK(why(task).sentence ==
        "no agent that serves it has room: 'a1' is full, 'a2' is draining, 'a3' is overloaded");
  REQUIRE(set({.max_in_flight = 1}).ok());
  report(3, {});
  CHECK(why(task).because == ExplainCode::kInFlightLimit);
  pass(8s);
  CHECK(why(task).because == ExplainCode::kNoAgent);
  CHECK_THAT(why(task).sentence, Catch::Contains("'a1' is offline"));
}

TEST_CASE_METHOD(RoutingWorld, "explain knows a full agent that has attached anew", "[routing]") {
  agent(1, {1, {"a"}});
  const Token held = view(add(m, {.type = "a"})).token;
  const AttachSession again{test::session_of(1),   ConnEpoch(2), {held}, "a1", false,
                            AgentProfile{1, {"a"}}};
  REQUIRE(ask<AttachOutcome>(m.incarnation, again).status.ok());
  CHECK_THAT(why(add(m, {.type = "a"})).sentence, Catch::EndsWith("'a1' is full"));
}

}  // namespace routing_test
