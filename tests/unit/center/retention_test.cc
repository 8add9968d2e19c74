// The cluster's limit of finished tasks, how far back results reach, and dead tasks that expire.
#include <string>
#include <utility>
#include <vector>

#include "tests/support/environment.h"
#include "tests/unit/center/flow_world.h"

namespace baton::center::test::retention_test {
namespace {

using namespace std::chrono_literals;
using enum TaskState;
using Limit = client::ResultsLimit;

constexpr std::uint32_t kBudget = kEntryTasksMax;

struct World : FlowWorld {
  using FlowWorld::FlowWorld;

  // Cancelled tasks are kept like results. Returns the last one.
  TaskId finish(std::uint32_t count, const std::string& queue = "q") {
    std::uint64_t at = created_hi_of(m.shard).value();
    const std::uint64_t end = at + count;
    for (; count > 0; count -= std::min(count, kBudget))
      REQUIRE(create(m, std::min(count, kBudget), queue).status.ok());
    while (at < end) {
      ActOn cancel{TaskAction::kCancel, {}, ""};
      while (at < end && cancel.tasks.size() < kBatchItemsMax)
        cancel.tasks.emplace_back(m.shard, Offset(at++));
      send({}, cancel);
    }
    return {m.shard, Offset(end - 1)};
  }
  TaskId die(TaskOptions options = {}, const std::string& queue = "q") {
    const TaskId task = add(m, std::move(options), queue);
    REQUIRE(act(TaskAction::kKill, task).status.ok());
    return task;
  }
  void limit(std::uint64_t rows) { REQUIRE(tell({}, SetReplicas{0, {}, rows}).ok()); }

  QueueDetailView queue(const std::string& name = "q") { return ledger().find_queue(name).value(); }
  std::uint64_t kept(const std::string& name) { return queue(name).finished_kept; }
  std::pair<Millis, Limit> reach(const std::string& name = "q") {
    return {queue(name).queue.results_reach, queue(name).queue.results_limit};
  }
  void check_reach(Millis time, Limit limit, const std::string& name = "q") {
    CHECK(reach(name).first == time);
    CHECK(std::string(to_string(reach(name).second)) == to_string(limit));
  }
};

TEST_CASE_METHOD(World, "ten busy queues leave the only result of another queue alone") {
  limit(1000);
  REQUIRE(set({.keep_age = 30 * 24h}).ok());
  const Grant report = run();
  ack(report, 50);
  for (int round = 0; round < 2; ++round) {
    for (int i = 0; i < 10; ++i) finish(100, "busy" + std::to_string(i));
    pass(5s);
    restart();
  }
  CHECK(view(report.task).result.bytes == 50);
  CHECK(ledger().finished_kept() == 1000);
  check_reach(30 * 24h, Limit::kKeepAge);
  for (int i = 0; i < 10; ++i) CHECK(kept("busy" + std::to_string(i)) >= 99);
  check_reach(10s, Limit::kFinishedMax, "busy5");
}

TEST_CASE("at a million finished tasks, the oldest of all goes only below level 8") {
  if (!testing::is_slow_run()) return;
  const Rules rules = GENERATE(Rules::k7, Rules::k8);
  World w(rules);
  REQUIRE(w.set({.keep_age = 30 * 24h}).ok());
  const TaskId result = w.finish(1);
  for (int i = 0; i < 10; ++i) w.finish(100'000, "busy" + std::to_string(i));
  CHECK(w.ledger().finished_kept() == 1'000'000);
  CHECK(w.is_kept(result) == (rules == Rules::k8));
}

TEST_CASE_METHOD(World, "a lower finished_max levels the largest queues, one budget at a time") {
  const TaskId newest = finish(3 * kBudget, "large");
  finish(kBudget, "middle");
  finish(10, "small");
  limit(210);
  // A task that finishes meanwhile pays only for its own row.
  finish(1, "small");
  CHECK(ledger().finished_kept() == 4 * kBudget + 10);
  send({}, Continue{});
  CHECK(ledger().finished_kept() == 3 * kBudget + 10);
  restart();
  settle();
  CHECK(ledger().finished_max() == 210);
  CHECK(std::vector{kept("large"), kept("middle"), kept("small")} ==
        std::vector<std::uint64_t>{99, 100, 11});
  CHECK(is_kept(newest));
}

TEST_CASE_METHOD(World, "replaced tasks count towards finished_max, and leave the reach as it is") {
  limit(5);
  const TaskId result = finish(1, "quiet");
  for (int i = 0; i < 20; ++i) add(m, {.order_key = "a", .latest = true});
  CHECK(ledger().finished_kept() == 5);
  CHECK(is_kept(result));
  check_reach(24h, Limit::kKeepAge);
}

TEST_CASE("keep_count may exceed a million from level 8 on, and the reach is told") {
  World w(Rules::k7);
  REQUIRE(w.set({.keep_count = 1'000'000}).ok());
  CHECK(w.set({.keep_count = 1'000'001}).message() == "keep_count is outside 0 to 1,000,000");
  w.check_reach(0ms, Limit::kUnknown);
  REQUIRE(w.set({.keep_count = 1}).ok());
  w.finish(2);
  w.pass(3s);
  w.upgrade();
  w.pass(1s);
  w.check_reach(4s, Limit::kKeepCount);
  CHECK(w.set({.keep_count = 50'000'000}).ok());
  CHECK(w.set({.keep_count = 50'000'001}).code() == ErrorCode::kInvalidArgument);
  w.restart();
  CHECK(w.ledger().finished_max() == 1'000'000);
}

TEST_CASE_METHOD(World, "the reach of results names the limit that has cut it") {
  REQUIRE(set({.keep_age = 60s}).ok());
  for (int i = 0; i < 3; ++i) {
    ack(run(), 100);
    pass(10s);
  }
  check_reach(60s, Limit::kKeepAge);
  SECTION("keep_count") {
    REQUIRE(set({.keep_count = 2}).ok());
    check_reach(20s, Limit::kKeepCount);
    REQUIRE(set({.keep_count = 0}).ok());
    check_reach(0s, Limit::kKeepCount);
  }
  SECTION("keep_bytes, until the deleted result would have been too old anyway") {
    REQUIRE(set({.keep_bytes = 250}).ok());
    restart();
    check_reach(30s, Limit::kKeepBytes);
    pass(30s);
    check_reach(60s, Limit::kKeepAge);
  }
  SECTION("a higher limit brings nothing back") {
    limit(1);
    settle();
    limit(1000);
    check_reach(20s, Limit::kFinishedMax);
    pass(55s);
    REQUIRE(set({.keep_age = 24h}).ok());
    check_reach(65s, Limit::kKeepAge);
  }
  SECTION("keep") {
    REQUIRE(set({.keep = KeepFinished::kNone}).ok());
    check_reach(0s, Limit::kKeep);
  }
}

TEST_CASE_METHOD(World, "dead tasks stay unless their queue lets them expire") {
  REQUIRE(set({.keep = KeepFinished::kAll}).ok());
  const TaskId old = die();
  const TaskId other = die({}, "other");
  pass(20s);
  const TaskId young = die();
  CHECK_FALSE(ledger().tick_plan().clock_deadline);
  restart();
  REQUIRE(set({.discard_dead_after = 10s}).ok());
  settle();
  CHECK(last_cause() == Cause::kDeadTooLong);
  CHECK_FALSE(is_kept(old));
  CHECK(queue().queue.cancelled == 1);
  CHECK_THAT(why(young), Catch::EndsWith("or expires"));
  pass(9999ms);
  CHECK(state(young) == kDead);
  SECTION("on time") {
    tick(1ms);
    CHECK_FALSE(is_kept(young));
  }
  SECTION("not after the setting was turned off") {
    REQUIRE(set({.discard_dead_after = 0s}).ok());
    pass(60s);
    CHECK(state(young) == kDead);
  }
  SECTION("counted from the last death") {
    REQUIRE(act(TaskAction::kRedrive, young).status.ok());
    pass(5s);
    REQUIRE(act(TaskAction::kKill, young).status.ok());
    pass(9999ms);
    CHECK(state(young) == kDead);
    tick(1ms);
    CHECK_FALSE(is_kept(young));
  }
  CHECK(state(other) == kDead);
}

TEST_CASE_METHOD(World, "an idle center wakes for an expiry, and an outage does not count") {
  lead(1, 1000s, wall());
  REQUIRE(set({.discard_dead_after = 60s}).ok());
  const TaskId task = die();
  CHECK(ledger().tick_plan().clock_deadline == 1060s);
  lead(1, 5000s, WallTime{wall().ms + 4'000'000});
  CHECK(ledger().tick_plan().clock_deadline == 5060s);
  wait(59s);
  tick(0ms);
  CHECK(state(task) == kDead);
  wait(1s);
  tick(0ms);
  CHECK_FALSE(is_kept(task));
}

TEST_CASE("a task that died below level 8 counts as dead since the upgrade") {
  World w(Rules::k7);
  const Grant grant = w.run({.max_attempts = 1});
  w.nack(grant);
  w.pass(100s);
  w.upgrade();
  REQUIRE(w.set({.discard_dead_after = 10s}).ok());
  w.pass(9s);
  w.restart();
  w.tick(999ms);
  CHECK(w.state(grant.task) == kDead);
  w.tick(1ms);
  CHECK_FALSE(w.is_kept(grant.task));
}

struct SparingWorld : World {
  SparingWorld() { REQUIRE(set({.on_dead = OnDead::kHoldKey, .discard_dead_after = 1s}).ok()); }

  // It holds up no younger task, and asks for no entries.
  void check_spared(TaskId task) {
    const TaskId younger = die();
    pass(2s);
    restart();
    CHECK(state(task) == kDead);
    CHECK_FALSE(is_kept(younger));
    CHECK_FALSE(ledger().wants_continue());
    CHECK_FALSE(ledger().tick_plan().clock_deadline);
  }
  void check_expires(TaskId task) {
    restart();
    settle();
    CHECK_FALSE(is_kept(task));
    restart();
  }
};

TEST_CASE_METHOD(SparingWorld, "a dead task expires only once it holds no ordering key") {
  const TaskId holder = die({.order_key = "a"});
  const TaskId behind = die({.order_key = "a"});
  const TaskId next = add(m, {.order_key = "a"});
  check_spared(holder);
  CHECK_FALSE(is_kept(behind));
  CHECK(state(next) == kBlocked);
  SECTION("the key is released") {
    REQUIRE(set({.on_dead = OnDead::kReleaseKey}).ok());
    check_expires(holder);
  }
  SECTION("an operator can still discard it") {
    REQUIRE(act(TaskAction::kDiscard, holder).status.ok());
    check_expires(holder);
  }
  SECTION("or redrive it") {
    REQUIRE(act(TaskAction::kRedrive, holder).status.ok());
    restart();
    ack(claim(holder));
  }
  CHECK(state(next) == kReady);
}

TEST_CASE_METHOD(SparingWorld, "a dead task expires only once no task waits to run after it") {
  const TaskId dead = die();
  const TaskOptions after{.after = {dead}, .on_failed = FailurePolicy::kWait};
  const TaskId first = add(m, after, "other");
  const TaskId second = add(m, after, "other");
  check_spared(dead);
  const auto action = GENERATE(TaskAction::kCancel, TaskAction::kKill, TaskAction::kResume);
  REQUIRE(act(action, first).status.ok());
  check_spared(dead);
  REQUIRE(act(action, second).status.ok());
  check_expires(dead);
}

TEST_CASE_METHOD(SparingWorld, "a dead child expires only once its parent has ended") {
  // The parent has a dependent, so that it does not expire itself.
  const Grant parent = run({.on_failed = FailurePolicy::kWait});
  add(m, {.after = {parent.task}, .on_failed = FailurePolicy::kWait}, "other");
  const bool awaited = GENERATE(false, true);
  const TaskId child =
      die({.parent = parent.task, .parent_token = parent.token, .awaited = awaited});
  const TaskId open = add(m, {.parent = parent.task, .parent_token = parent.token}, "other");
  check_spared(child);
  ack(parent);
  check_spared(child);
  const auto action = GENERATE(TaskAction::kComplete, TaskAction::kCancel, TaskAction::kKill);
  REQUIRE(act(action, parent.task).status.ok());
  if (action == TaskAction::kKill) {
    check_spared(child);  // The parent can still be redriven.
    REQUIRE(act(TaskAction::kDiscard, parent.task).status.ok());
  }
  check_expires(child);
  CHECK(state(open) == kReady);
}

TEST_CASE_METHOD(World, "an entry expires no more dead tasks than its budget") {
  for (int i = 0; i < 2; ++i) {
    CreatedRun run;
    run.count = kBudget;
    run.queue = "q";
    run.options.wait_timeout = 1ms;
    REQUIRE(create(m, {run}).status.ok());
  }
  tick(1s);
  settle();
  tick(1s);
  REQUIRE(set({.discard_dead_after = 1s}).ok());
  CHECK(queue().queue.dead == 2 * std::uint64_t{kBudget});
  send({}, Continue{});
  CHECK(queue().queue.dead == kBudget);
  settle();
  CHECK(queue().queue.dead == 0);
}

}  // namespace
}  // namespace baton::center::test::retention_test
