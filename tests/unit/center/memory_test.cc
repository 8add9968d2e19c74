// The ledger stays within the memory that docs/rules.md allows for a task.
#include <catch2/catch.hpp>

#include "tests/unit/center/ledger_driver.h"

namespace baton::center::test {
namespace {

struct MemoryTest : LedgerDriver {
  // Returns the bytes that each task of `add_1000` takes, once the tables have their first pages.
  template <class Add>
  std::size_t bytes_per_task(Add add_1000) {
    for (int i = 0; i < 8; ++i) add_1000();
    const std::size_t before = ledger().totals().memory_bytes;
    for (int i = 0; i < 56; ++i) add_1000();
    return (ledger().totals().memory_bytes - before) / 56'000;
  }

  TestManager home = manager(1);
};

TEST_CASE_METHOD(MemoryTest, "a plain waiting task takes at most 16 bytes, also among others") {
  std::vector<CreatedRun> runs(1000);
  for (std::size_t i = 0; i < runs.size(); ++i) {
    runs[i].count = 1;
    runs[i].queue = i % 2 == 0 ? "a" : "b";
  }
  CHECK(bytes_per_task([&] { create(home, runs); }) <= 16);
}

TEST_CASE_METHOD(MemoryTest, "a task with a delay or a time to live takes at most 32 bytes") {
  CreatedRun run;
  run.count = 1000;
  run.queue = "q";
  (GENERATE(false, true) ? run.options.delay : run.options.time_to_live) = Millis(3'600'000);
  CHECK(bytes_per_task([&] { create(home, {run}); }) <= 32);
}

TEST_CASE_METHOD(MemoryTest, "a claimed task takes at most 200 bytes") {
  std::uint64_t sessions = 0;
  const std::size_t bytes = bytes_per_task([&] {
    create(home, 1000);
    attach(home, ++sessions);
    demand(home, sessions, 1000);
  });
  REQUIRE(ledger().totals().claimed == 64'000);
  CHECK(bytes <= 200);
}

}  // namespace
}  // namespace baton::center::test
