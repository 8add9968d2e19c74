#include "manager/core/collection_plan.h"

#include <map>

#include "tests/support/catch.h"

namespace baton::manager::collection_plan_test {
namespace {

using namespace std::chrono_literals;

// A backlog of 1,000 stretches with 100 tasks each, about which the ledger has been asked once.
struct PlannedBacklog {
  static constexpr std::uint64_t kTaskBytes = 40'000;

  PlannedBacklog() {
    for (std::uint64_t i = 1; i <= 1000; ++i) {
      plan.add(key(i), 100 * (kTaskBytes + overhead), 100, false, now);
      live[key(i)] = 100;
    }
    REQUIRE(run(4s) == 1000);
  }
  static CollectionPlan::Key key(std::uint64_t first) { return {ShardId(1), Lsn(first)}; }
  void finish(std::uint64_t stretch, std::uint64_t tasks) {
    live[key(stretch)] -= tasks;
    plan.note_freed(key(stretch), {.tasks = tasks, .unfinished_bytes = tasks * kTaskBytes}, now);
  }
  // Answers and collects for so long, and returns the number of questions.
  int run(Duration length) {
    int questions = 0;
    for (const MonoTime end = now + length; now < end; now += 200ms) {
      for (; const auto due = plan.take_due(now); ++questions) {
        const std::uint64_t tasks = live[*due];
        if (!plan.answered(*due, {.tasks = tasks, .unfinished_bytes = tasks * kTaskBytes}, false,
                           false, now))
          continue;
        ++collections;
        copied += plan.bytes_to_copy(*due);
        plan.collected(*due, {tasks * (kTaskBytes + overhead), overhead}, now);
      }
    }
    return questions;
  }

  const std::uint64_t overhead = CollectionPlan::kRecordOverhead;
  CollectionPlan plan;
  std::map<CollectionPlan::Key, std::uint64_t> live;
  MonoTime now{};
  int collections = 0;
  std::uint64_t copied = 0;
};

TEST_CASE_METHOD(PlannedBacklog, "a backlog costs one question a second") {
  run(30s);
  CHECK(run(600s) == 600);
  CHECK(collections == 0);
}

TEST_CASE_METHOD(PlannedBacklog, "a few finished tasks in every stretch cause no question") {
  for (std::uint64_t i = 1; i <= 1000; ++i) finish(i, 30);
  CHECK(run(25s) == 0);
}

TEST_CASE_METHOD(PlannedBacklog, "a finished stretch is collected at once, even behind a backlog") {
  finish(900, 100);
  CHECK(run(200ms) == 1);
  CHECK(collections == 1);
}

TEST_CASE_METHOD(PlannedBacklog,
                 "a stretch whose finished tasks are kept joins the backlog again") {
  finish(900, 100);
  live[key(900)] = 100;
  CHECK(run(25s) == 1);
  CHECK(collections == 0);
}

TEST_CASE_METHOD(PlannedBacklog,
                 "the last tasks of a stretch get time to finish, but not for ever") {
  finish(1, 50);
  finish(2, 50);
  run(10s);
  finish(1, 50);
  run(11s);
  CHECK(collections == 2);
  CHECK(copied == 50 * (kTaskBytes + overhead));
}

TEST_CASE_METHOD(PlannedBacklog, "a purged backlog is collected at once") {
  for (std::uint64_t i = 1; i <= 1000; ++i) finish(i, i == 7 ? 99 : 100);
  CHECK(run(3s) == 1000);
  CHECK(collections == 1000);
  CHECK(plan.use().own() == kTaskBytes + overhead);
}

TEST_CASE_METHOD(PlannedBacklog, "a hint that comes while a question is open is not lost") {
  plan.hurry(key(5), now);
  REQUIRE(plan.take_due(now) == key(5));
  finish(5, 100);
  CHECK_FALSE(plan.answered(key(5), {.tasks = 100, .unfinished_bytes = 100 * kTaskBytes}, false,
                            false, now));
  CHECK(run(200ms) == 1);
  CHECK(collections == 1);
}

TEST_CASE("stretches that lose tasks at random take under twice what they keep, at little cost") {
  PlannedBacklog backlog;
  int questions = 0;
  for (std::uint64_t round = 1; round <= 33; ++round) {
    for (std::uint64_t i = 1; i <= 1000; ++i) backlog.finish(i, 3);
    questions += backlog.run(25s);
    const std::uint64_t kept = 1000 * (100 - 3 * round) * PlannedBacklog::kTaskBytes;
    REQUIRE(backlog.plan.use().own() <= 2 * kept);
  }
  CHECK(backlog.copied <= 1000 * 61 * PlannedBacklog::kTaskBytes);
  CHECK(questions <= 12 * 1000);
}

TEST_CASE_METHOD(PlannedBacklog, "a disk that is low collects sooner and copies more") {
  finish(1, 30);
  run(25s);
  CHECK(collections == 0);
  CHECK(plan.use().scattered == 30 * (kTaskBytes + overhead));
  plan.set_pressure(DiskPressure::kLow, now);
  CHECK(plan.use().garbage == 30 * (kTaskBytes + overhead));
  run(1s);
  CHECK(collections == 1);
}

TEST_CASE("a stretch of tasks with large headers is not weighed again until enough has gone") {
  CollectionPlan plan;
  MonoTime now{};
  const CollectionPlan::Key key{ShardId(1), Lsn(1)};
  plan.add(key, 100 * 8000, 100, false, now);
  plan.take_due(now += 3s).value();
  REQUIRE(plan.answered(key, {.tasks = 99}, false, false, now));
  plan.declined(key, {99 * 8000, 8000}, now);

  plan.note_freed(key, {.tasks = 30}, now);
  CHECK_FALSE(plan.take_due(now += 25s));
  plan.note_freed(key, {.tasks = 10}, now);
  CHECK(plan.use().garbage > 0);
}

}  // namespace
}  // namespace baton::manager::collection_plan_test
