// Which definitions of schedules are valid, and the options that their runs get.
#include "common/base/schedule_values.h"

#include <string>

#include "tests/support/catch.h"

namespace schedule_values_test {

using namespace baton;
using Catch::Contains;

std::string refusal(const Schedule& schedule) { return validate_schedule(schedule).message(); }
Schedule report(const TaskOptions& options = {}) {
  return {.name = "report", .queue = "q", .options = options};
}

TEST_CASE("a schedule refuses the options that a run cannot have") {
  const TaskId task(ShardId(1), Offset(1));
  CHECK(refusal(report({.priority = 9, .max_attempts = 2, .type = "pdf"})).empty());
  CHECK_THAT(refusal(report({.key = "k"})), Contains("option key"));
  CHECK_THAT(refusal(report({.after = {task}})), Contains("option after"));
  CHECK_THAT(refusal(report({.parent = task})), Contains("option parent"));
  CHECK_THAT(refusal(report({.not_before = {1}})), Contains("option not_before"));
  CHECK_THAT(refusal(report({.name = "n"})), Contains("option name"));
  CHECK_THAT(refusal(report({.latest = true})), Contains("option latest"));
  CHECK_THAT(refusal(report({.retry_of = task})), Contains("option retry_of"));
  CHECK_THAT(refusal(report({.priority = 11})), Contains("priority"));
  CHECK_THAT(refusal(report({.with_completion = true})), Contains("parent"));
}

TEST_CASE("a schedule needs valid names and policies") {
  for (const std::string& name : {std::string(), std::string("a@b"), std::string(161, 'n')})
    CHECK_THAT(refusal({.name = name, .queue = "q"}), Contains("schedule") && !Contains("queue"));
  CHECK_THAT(refusal({.name = "n"}), Contains("queue"));
  CHECK_THAT(refusal({.name = "n", .queue = "q", .missed = MissedPolicy{3}}), Contains("missed"));
  CHECK_THAT(refusal({.name = "n", .queue = "q", .overlap = OverlapPolicy{3}}),
             Contains("overlap"));
  CHECK_THAT(refusal({.name = "n", .queue = "q", .app = "\xff"}), Contains("application"));
}

TEST_CASE("runs share a reserved ordering key unless they may overlap") {
  CHECK(options_of_run(report(), {}).order_key == "baton:schedule:report");
  Schedule schedule = report({.order_key = "own"});
  CHECK_THAT(refusal(schedule), Contains("set overlap to allow"));
  schedule.overlap = OverlapPolicy::kAllow;
  CHECK(refusal(schedule).empty());
  CHECK(options_of_run(schedule, {}).order_key == "own");
}

TEST_CASE("a run is named after its schedule and its time, which fits the longest name too") {
  CHECK(options_of_run(report(), {1000}).name == "report@1970-01-01T00:00:01Z");
  CHECK(options_of_run(report(), {1500}).name == "report@1970-01-01T00:00:01.500Z");
  const Schedule longest{.name = std::string(kScheduleNameBytesMax, 'n'), .queue = "q"};
  CHECK(refusal(longest).empty());
  CHECK(validate_task_options(options_of_run(longest, {1500})).ok());
}

}  // namespace schedule_values_test
