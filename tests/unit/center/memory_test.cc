// The ledger stays within the memory that docs/internals/rules.md allows for a task, and counts it truly.
#include "bench/programs/task_memory.h"
#include "tests/support/catch.h"
#include "tests/support/environment.h"
#include "tests/unit/center/ledger_driver.h"

namespace baton::center::test::memory_test {
namespace {

using bench::allocated_bytes;

struct MemoryTest : LedgerDriver {
  // Checks the bytes that each task of `add_1000` takes, once the tables have their first pages:
  // as the ledger counts them, and as the allocator does.
  template <class Add>
  void check_bytes_per_task(std::size_t least, std::size_t most, Add add_1000) {
    for (int i = 0; i < 8; ++i) add_1000();
    const std::size_t early = log().size();
    for (std::size_t i = 0; i < measured; i += 1000) add_1000();

    // The driver's log and auditor grow too, so a second ledger is measured.
    Ledger alone;
    for (std::size_t i = 0; i < early; ++i) (void)alone.apply(log()[i]);
    const std::size_t counted_before = alone.totals().memory_bytes;
    const std::size_t allocated_before = allocated_bytes();
    for (std::size_t i = early; i < log().size(); ++i) (void)alone.apply(log()[i]);
    const std::size_t allocated = (allocated_bytes() - allocated_before) / measured;
    const std::size_t counted = (alone.totals().memory_bytes - counted_before) / measured;

    REQUIRE(alone.state_hash() == ledger().state_hash());
    CHECK(counted >= least);
    CHECK(counted <= most);
    CHECK(allocated >= least);
    CHECK(allocated <= most);
    CHECK(allocated <= counted + counted / 8 + 1);  // the allocator has some overhead
  }

  std::size_t measured = testing::number_from_environment("BATON_TASKS", 56'000);
  TestManager home = manager(1);
};

TEST_CASE_METHOD(MemoryTest, "a plain waiting task takes at most 16 bytes, also among others") {
  std::vector<CreatedRun> runs(1000);
  for (std::size_t i = 0; i < runs.size(); ++i) {
    runs[i].count = 1;
    runs[i].queue = i % 2 == 0 ? "a" : "b";
  }
  check_bytes_per_task(12, 16, [&] { create(home, runs); });  // a run, and a queue's number
}

TEST_CASE("a waiting task takes no byte more if a user has created it") {
  const auto bytes_with = [](const std::string& user) {
    MemoryTest test;
    std::vector<CreatedRun> runs(1000);
    for (std::size_t i = 0; i < runs.size(); ++i) {
      runs[i].count = 1;
      runs[i].queue = "q";
      if (!user.empty()) runs[i].user = user + std::to_string(i % 7);
    }
    test.check_bytes_per_task(0, 16, [&] { test.create(test.home, runs); });
    return test.ledger().totals().memory_bytes;
  };
  CHECK(bytes_with("somebody-with-a-long-name-") == bytes_with(""));
}

TEST_CASE_METHOD(MemoryTest, "a task with a delay or a time to live takes at most 32 bytes") {
  CreatedRun run;
  run.count = 1000;
  run.queue = "q";
  (GENERATE(false, true) ? run.options.delay : run.options.time_to_live) = Millis(3'600'000);
  check_bytes_per_task(16, 32, [&] { create(home, {run}); });  // a time and an id
}

TEST_CASE_METHOD(MemoryTest, "a claimed task takes at most 200 bytes") {
  std::uint64_t sessions = 0;
  check_bytes_per_task(100, 200, [&] {
    create(home, 1000);
    attach(home, ++sessions);
    demand(home, sessions, 1000);
  });
  REQUIRE(ledger().totals().claimed == 8000 + measured);
}

TEST_CASE_METHOD(MemoryTest, "a sleeping task with a checkpoint takes at most 350 bytes") {
  attach(home, 1);
  std::uint64_t seq = 0;
  check_bytes_per_task(150, 350, [&] {
    create(home, 1000);
    demand(home, 1, seq + 1000);
    SessionOperations suspends{session_of(1), OpSeq(seq), {}};
    for (const Grant& grant : grants()) {
      Operation& op =
          suspends.operations.emplace_back(operation(++seq, OperationKind::kSuspend, grant));
      op.delay = std::chrono::hours(24);
      op.checkpoint = true;
      op.result = {home.shard, Lsn(seq), 100};
    }
    send(home.incarnation, suspends);
  });
  REQUIRE(ledger().find_queue("q").value().queue.delayed == 8000 + measured);
}

TEST_CASE("the tasks of an application stay within their bytes") {
  for (const bench::KindOfTask& kind : bench::kKindsOfTask) {
    INFO(kind.name);
    // Each of the three shards gets two pages of tasks, unless every task has a page to itself.
    const std::uint64_t tasks = kind.is_alone ? 1000 : 6 * 4096;
    bench::ApplicationFeed application(kind);
    const Ledger& ledger = application.feed().ledger();
    application.add(tasks / 4);
    const std::size_t counted_before = ledger.totals().memory_bytes;
    const std::size_t allocated_before = allocated_bytes();
    application.add(tasks);
    const std::size_t allocated = (allocated_bytes() - allocated_before) / tasks;
    const std::size_t counted = (ledger.totals().memory_bytes - counted_before) / tasks;

    CHECK(ledger.outcome_totals().created == tasks + tasks / 4);
    CHECK(application.feed().auditor().violations() == 0);
    CHECK(allocated <= kind.bytes_max);
    CHECK(counted >= allocated / 2);  // The auditor takes most of the rest.
  }
}

TEST_CASE_METHOD(MemoryTest, "the memory of a backlog is free again once it is gone") {
  const auto add_and_purge = [&](std::uint32_t thousands) {
    CreatedRun run;
    run.count = 1000;
    run.queue = "q";
    run.options.total_timeout = std::chrono::hours(1);  // This needs a row of options.
    for (std::uint32_t i = 0; i < thousands; ++i) create(home, {run});
    const std::size_t peak = ledger().totals().memory_bytes;
    send(Incarnation(), Purge{"q"});
    settle();
    return std::pair(peak, ledger().totals().memory_bytes);
  };
  const auto [peak, rest] = add_and_purge(60);
  CHECK(rest < peak / 5);
  CHECK(add_and_purge(30).second <= rest + rest / 8);
}

}  // namespace
}  // namespace baton::center::test::memory_test
