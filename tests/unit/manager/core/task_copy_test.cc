#include "manager/core/task_copy.h"

#include "tests/support/catch.h"

namespace baton::manager::task_copy_test {
namespace {

TaskOptions stored_options() {
  TaskOptions stored;
  stored.priority = 8;
  stored.not_before = WallTime{1000};
  stored.time_to_live = std::chrono::hours(1);
  stored.attempt_timeout = std::chrono::minutes(1);
  stored.max_attempts = 3;
  stored.key = "invoice";
  stored.order_key = "customer";
  stored.fair_key = "tenant";
  stored.fair_weight = 4;
  stored.type = "resize";
  stored.name = "May";
  stored.max_total_attempts = 4;
  stored.labels = {"gpu"};
  stored.after = {TaskId(ShardId(1), Offset(1))};
  stored.parent = TaskId(ShardId(1), Offset(2));
  stored.parent_token = Token(9);
  stored.with_completion = true;
  stored.retry_of = TaskId(ShardId(1), Offset(3));
  return stored;
}

TEST_CASE("a copy of an old task with a tombstone's name is a tombstone only without a payload") {
  const TaskOptions old{.name = "invoice@2026 deleted"};
  CHECK(copy_options(old, {}, "").tombstone == TombstoneFlag::kYes);
  CHECK(copy_options(old, {}, "x").tombstone == TombstoneFlag::kByName);
  CHECK(copy_options({.name = "n", .tombstone = TombstoneFlag::kYes}, {}, "x").tombstone ==
        TombstoneFlag::kYes);
}

TEST_CASE("a copy inherits the task's options except for relations, key and start time") {
  TaskOptions given;
  given.retry_of = TaskId(ShardId(1), Offset(4));

  const TaskOptions copy = copy_options(stored_options(), given, "x");

  TaskOptions expected = stored_options();
  expected.not_before = WallTime{0};
  expected.key.clear();
  expected.after.clear();
  expected.parent = TaskId();
  expected.parent_token = Token();
  expected.with_completion = false;
  expected.retry_of = given.retry_of;
  CHECK(copy == expected);
}

TEST_CASE("a copy replaces no task, and nobody awaits it") {
  const TaskOptions stored{
      .order_key = "k", .latest = true, .max_delay = Millis(5), .awaited = true};
  CHECK(copy_options(stored, {}, "x") == TaskOptions{.order_key = "k"});
}

TEST_CASE("a copy is other work, and so does not inherit the uid") {
  CHECK(copy_options({.uid = "of-the-original"}, {}, "x").uid.empty());
}

TEST_CASE("options given for a copy override the inherited ones") {
  TaskOptions given;
  given.retry_of = TaskId(ShardId(1), Offset(4));
  given.priority = 2;
  given.not_before = WallTime{5000};
  given.type = "thumbnail";
  given.key = "again";

  const TaskOptions copy = copy_options(stored_options(), given, "x");

  CHECK(copy.priority == 2);
  CHECK(copy.not_before == WallTime{5000});
  CHECK(copy.type == "thumbnail");
  CHECK(copy.key == "again");
  CHECK(copy.max_attempts == 3);
}

}  // namespace
}  // namespace baton::manager::task_copy_test
