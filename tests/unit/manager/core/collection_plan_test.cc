#include "manager/core/collection_plan.h"

#include <vector>

#include "tests/support/catch.h"

namespace baton::manager::collection_plan_test {
namespace {

// A backlog of 1,000 stretches with 100 tasks each.
struct PlannedBacklog {
  PlannedBacklog() {
    for (std::uint64_t i = 1; i <= 1000; ++i) plan.add(key(i), 100, now);
  }
  static CollectionPlan::Key key(std::uint64_t first) { return {ShardId(1), Lsn(first)}; }
  // Answers for so long that everything lives, and returns the number of questions.
  int keep_all(int seconds) {
    int questions = 0;
    for (int tick = 0; tick < 5 * seconds; ++tick, now += Millis(200)) {
      for (; const auto due = plan.take_due(now); ++questions) plan.keep(*due, 100, now);
    }
    return questions;
  }

  CollectionPlan plan;
  MonoTime now{};
};

TEST_CASE_METHOD(PlannedBacklog, "a backlog costs one question a second") {
  CHECK(keep_all(600) == 600);
}

TEST_CASE_METHOD(PlannedBacklog,
                 "a stretch that was read is asked about at once, even behind a backlog") {
  plan.keep(plan.take_due(now).value(), 100, now);
  plan.note_read(key(900), 50, now);
  CHECK_FALSE(plan.take_due(now));

  plan.note_read(key(900), 50, now);

  CHECK(plan.take_due(now) == key(900));
  plan.keep(key(900), 3, now);
  CHECK(plan.take_due(now + Millis(200)) == key(900));
}

TEST_CASE_METHOD(PlannedBacklog, "a stretch that was read but stays live joins the backlog again") {
  plan.note_read(key(900), 100, now);
  CHECK(keep_all(20) > 20);
  CHECK(keep_all(20) == 20);
}

TEST_CASE_METHOD(PlannedBacklog,
                 "the last tasks of a stretch get time to finish, but not for ever") {
  CHECK_FALSE(plan.is_finishing(key(1), now));
  plan.note_read(key(1), 100, now);
  CHECK(plan.is_finishing(key(1), now + std::chrono::seconds(1)));
  CHECK_FALSE(plan.is_finishing(key(1), now + std::chrono::seconds(10)));

  for (int i = 0; i < 60; ++i) plan.note_read(key(1), 1, now += std::chrono::seconds(1));
  CHECK_FALSE(plan.is_finishing(key(1), now));
}

TEST_CASE_METHOD(PlannedBacklog, "one question reveals all of a purged backlog") {
  keep_all(500);

  int collected = 0;
  for (; const auto due = plan.take_due(now); ++collected)
    plan.collected(*due, *due == key(7), now);

  CHECK(collected == 1000);
  CHECK(plan.take_due(now + std::chrono::minutes(10)) == key(7));
  CHECK_FALSE(plan.take_due(now + std::chrono::hours(1)));
}

}  // namespace
}  // namespace baton::manager::collection_plan_test
