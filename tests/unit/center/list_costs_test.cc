// Lists by queue and state: they equal a plain scan, and their work follows what they return.
#include <algorithm>
#include <array>
#include <tuple>

#include "center/core/tables/task_index.h"
#include "common/base/random.h"
#include "tests/support/catch.h"
#include "tests/support/environment.h"
#include "tests/unit/center/ledger_driver.h"

namespace list_costs_test {

using namespace baton;
using namespace baton::center;
using namespace baton::center::test;
using namespace std::chrono_literals;

namespace {

using Ids = std::vector<TaskId>;

struct Lists : LedgerDriver {
  Lists() {
    QueueChange change;
    change.keep = KeepFinished::kAll;
    change.keep_count = 40;
    REQUIRE(set(change, "a").ok());
  }

  // Each run is stored a millisecond after the one before.
  CreatedRun run_of(std::uint64_t count, const std::string& queue, TaskOptions options = {}) {
    CreatedRun run;
    run.count = static_cast<std::uint32_t>(count);
    run.queue = queue;
    run.stored = WallTime{++stored};
    run.options = std::move(options);
    return run;
  }
  // Returns the first of the new tasks.
  TaskId store(const TestManager& at, std::vector<CreatedRun> runs) {
    const TaskId first(at.shard, created_hi_of(at.shard));
    const Status created = create(at, std::move(runs)).status;
    REQUIRE(created.ok());
    return first;
  }
  void skip(const TestManager& at, std::uint64_t offsets) {
    for (; offsets > 0; offsets -= std::min<std::uint64_t>(offsets, 4096)) {
      CreatedRun run = run_of(std::min<std::uint64_t>(offsets, 4096), "a");
      run.is_void = true;
      store(at, {run});
    }
  }

  // Reads all pages, and adds up their work. Every page but the last must be full.
  Ids list(const std::string& queue, TaskState state, bool newest, std::size_t limit) {
    Ids ids;
    TaskPage page;
    steps = 0;
    do {
      page = newest ? ledger().list_newest(queue, state, {}, page.next, limit, sees).value()
                    : ledger().list_tasks(queue, state, {}, page.next, limit);
      if (!page.next.empty()) REQUIRE(page.tasks.size() == limit);
      if (!ids.empty()) REQUIRE_FALSE(page.tasks.empty());
      for (const TaskView& task : page.tasks) ids.push_back(task.task);
      steps += page.steps;
    } while (!page.next.empty());
    return ids;
  }

  std::vector<TestManager> managers{manager(1), manager(2), manager(3)};
  Ledger::Sees sees;
  std::int64_t stored = 0;
  std::uint64_t steps = 0;
};

struct History : Lists {
  void step() {
    const TestManager& at = managers[random.below(managers.size())];
    const std::string queue(1, static_cast<char>('a' + random.below(3)));
    const std::uint64_t choice = random.below(10);
    if (choice == 0) {  // The next tasks lie around the end of a block.
      const std::uint64_t place = created_hi_of(at.shard).value() % TaskIndex::kBlockTasks;
      skip(at, (1 + random.below(2)) * TaskIndex::kBlockTasks -
                   std::min(place + random.below(4), TaskIndex::kBlockTasks));
    } else if (choice < 4 || tasks.empty()) {
      TaskOptions options;
      if (random.one_in(4)) options.delay = Millis(1 + random.below(20'000));
      if (random.one_in(4)) options.max_attempts = 1;
      if (random.one_in(4)) options.order_key = "k";
      const std::uint64_t count = options.order_key.empty() ? 1 + random.below(8) : 1;
      const TaskId first = store(at, {run_of(count, queue, options)});
      for (std::uint64_t i = 0; i < count; ++i) tasks.emplace_back(first.value() + i);
    } else if (choice < 6) {
      attach(at, ++session);
      demand(at, session, 1 + random.below(6), queue);
      std::uint64_t seq = 0;
      for (const Grant& grant : std::vector(grants())) {
        if (random.one_in(4)) continue;
        const OperationKind kind = random.one_in(3) ? OperationKind::kNack : OperationKind::kAck;
        operate(at, session, operation(++seq, kind, grant));
      }
    } else if (choice < 9) {
      using enum TaskAction;
      const std::array actions{kCancel, kKill, kKill, kRunNow, kRedrive, kDiscard};
      act(actions[random.below(actions.size())], tasks[random.below(tasks.size())]);
    } else {
      random.one_in(3) ? restart() : tick(1s);
    }
  }

  void compare_with_scan() {
    std::vector<TaskView> all;
    for (const TaskId task : tasks) all.push_back(view(task));  // from old to new
    for (const std::string queue : {"", "a", "b", "c"}) {
      for (int number = 0; number <= static_cast<int>(TaskState::kVoid); ++number) {
        const auto state = static_cast<TaskState>(number);
        INFO("queue '" << queue << "', state " << number);
        Ids wanted;
        for (const TaskView& task : all) {
          if (!task.queue.empty() && (queue.empty() || task.queue == queue) &&
              (state == TaskState::kNone || task.state == state))
            wanted.push_back(task.task);
        }
        const std::size_t limit = 1 + random.below(30);
        REQUIRE(list(queue, state, true, limit) == Ids(wanted.rbegin(), wanted.rend()));
        std::ranges::sort(wanted);
        if (!queue.empty()) REQUIRE(list(queue, state, false, limit) == wanted);
      }
    }
  }

  Random random{0};
  Ids tasks;
  std::uint64_t session = 0;
};

}  // namespace

TEST_CASE("lists by queue and state equal a plain scan, in both orders and across blocks") {
  const std::uint64_t first = testing::number_from_environment("BATON_SEED", 1);
  const std::uint64_t runs = testing::number_from_environment("BATON_MODEL_RUNS", 2);
  for (std::uint64_t seed = first; seed < first + runs; ++seed) {
    INFO("BATON_SEED=" << seed);
    History history;
    history.random = Random(seed);
    for (int i = 1; i <= 300; ++i) {
      history.step();
      if (i % 75 == 0) history.compare_with_scan();
    }
  }
}

TEST_CASE("the work of a list does not grow with the tasks of other queues and states") {
  Lists w;
  Ids dead;
  Ids few;
  // Mixed task by task with ready and delayed tasks of the same queue and of another, and then uniform.
  const auto add_others = [&](const TestManager& at) {
    std::vector<CreatedRun> runs;
    for (int i = 0; i < 300; ++i) {
      runs.push_back(w.run_of(1, i % 2 == 0 ? "a" : "other"));
      if (i % 3 == 0) runs.back().options.delay = 1h;
    }
    w.store(at, std::move(runs));
    for (int i = 0; i < 18; ++i) w.store(at, {w.run_of(4096, i % 2 == 0 ? "a" : "other")});
  };
  for (const TestManager& at : w.managers) {
    add_others(at);
    few.push_back(w.store(at, {w.run_of(1, "few")}));
    dead.push_back(w.store(at, {w.run_of(1, "a")}));
    REQUIRE(w.act(TaskAction::kKill, dead.back()).status.ok());
    add_others(at);
  }
  if (GENERATE(false, true)) w.restart();

  // One step for each task, and 32 for each of two blocks in each shard.
  constexpr std::uint64_t kSteps = 3 * (1 + 2 * 32);
  for (const auto& [queue, state, wanted] :
       {std::tuple("few", TaskState::kNone, few), std::tuple("few", TaskState::kReady, few),
        std::tuple("a", TaskState::kDead, dead), std::tuple("", TaskState::kDead, dead)}) {
    INFO("queue '" << queue << "', state " << to_string(state));
    CHECK(w.list(queue, state, true, 100) == Ids(wanted.rbegin(), wanted.rend()));
    CHECK(w.steps <= kSteps);
    if (*queue == '\0') continue;
    CHECK(w.list(queue, state, false, 100) == wanted);
    CHECK(w.steps <= kSteps);
  }
  CHECK(w.list("", TaskState::kClaimed, true, 100).empty());
  CHECK(w.steps <= kSteps);
  CHECK(w.ledger().list_newest("", TaskState::kNone, {}, "", 100).value().steps <= 100 + kSteps);

  w.sees = [](std::string_view queue) { return queue == "few"; };
  CHECK(w.list("", TaskState::kNone, true, 100) == Ids(few.rbegin(), few.rend()));
  CHECK(w.steps < 2000);  // It passes each block, but tests no other task.
}

TEST_CASE("the index takes about two bytes for a task among others, and none for a forgotten one") {
  constexpr unsigned kList = 1;
  constexpr std::uint64_t kTasks = 2 * TaskIndex::kBlockTasks;
  const auto task = [](std::uint64_t i) { return TaskId(ShardId(1), Offset(i)); };
  const auto queue = [](std::uint64_t i) {
    return QueueId(static_cast<std::uint32_t>(1 + i % 20));
  };
  TaskIndex index;
  SECTION("mixed task by task") {
    for (std::uint64_t i = 1; i < kTasks; ++i) index.update(kList, queue(i), task(i), 1, true);
    CHECK(index.memory_bytes() < kTasks * 5 / 2);
    for (std::uint64_t i = 1; i < kTasks; ++i) index.update(kList, queue(i), task(i), 1, false);
    CHECK(index.memory_bytes() < 2000);
    CHECK(index.read()[kList].by_block.empty());
    CHECK(index.read()[kList].by_queue.empty());
  }
  SECTION("alone among 4,096 finished ones, and in its queue") {
    for (std::uint64_t i = 1; i <= 2000; ++i)
      index.update(kList, queue(i), task(i * 4096), 1, true);
    CHECK(index.memory_bytes() <= 2000 * 150);
  }
  SECTION("in runs") {
    for (std::uint64_t i = 1; i < 10'000'000; i += 1000)
      index.update(kList, queue(0), task(i), 1000, true);
    CHECK(index.memory_bytes() < 10'000'000 / 100);
  }
}

}  // namespace list_costs_test
