// Applications store uids, so these values must never change.
#include "common/base/task_uid.h"

#include "common/base/task_options.h"
#include "tests/support/catch.h"

namespace baton::task_uid_test {

TEST_CASE("uids keep their values") {
  CHECK(uid_base_of(ClusterId(Uuid{1, 2})) == 0x0efd0c5c256b3d09U);
  CHECK(uid_of_task(0xab, TaskId(ShardId(1), Offset(1))) == "00000000000000ab-17592186044417");
  CHECK(uid_of_run(0xab, "report", {1'790'000'000'000}) ==
        "00000000000000ab-ab30524137bb699a489a2c740ff7bfd5");
}

TEST_CASE("a run's uid depends on the cluster, the schedule and the time, and is a valid option") {
  const std::string uid = uid_of_run(1, "a", {11});
  CHECK(uid != uid_of_run(2, "a", {11}));
  CHECK(uid != uid_of_run(1, "b", {11}));
  CHECK(uid != uid_of_run(1, "a", {12}));
  CHECK(uid != uid_of_run(1, "a1", {1}));
  CHECK(validate_task_options({.uid = uid_of_run(1, std::string(200, 'n'), {11})}).ok());
}

}  // namespace baton::task_uid_test
