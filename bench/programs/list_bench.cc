// The CPU time of a page of a list of tasks, beside many other tasks in the ledger.
//
// list_bench [TASKS]   (default 10,000,000; build with the release preset)
#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <string>
#include <vector>

#include "bench/programs/ledger_feed.h"

namespace baton::center {
namespace {

using namespace bench;

constexpr std::uint32_t kShards = 3;
constexpr std::uint64_t kWanted = 2000;

struct Others {
  const char* what;
  std::uint32_t queues;
  bool options;  // every second task is delayed, and all have a limit of attempts
};

// Spreads kWanted tasks of the queue "few", and as many dead ones of "q0", evenly among the others.
void fill(LedgerFeed& feed, const Others& others, std::uint64_t tasks) {
  std::uint64_t made = 0;
  for (std::uint64_t round = 0; round < kWanted; ++round) {
    const auto shard = static_cast<std::uint32_t>(1 + round % kShards);
    const auto add = [&](std::vector<CreatedRun>& runs, std::uint64_t count, std::string queue) {
      CreatedRun& run = runs.emplace_back();
      run.count = static_cast<std::uint32_t>(count);
      run.queue = std::move(queue);
      run.stored = WallTime{static_cast<std::int64_t>(1 + round)};
    };
    for (const std::uint64_t end = tasks * (round + 1) / kWanted; made < end;) {
      std::vector<CreatedRun> runs;
      for (const std::uint64_t last = std::min(end, made + 1024); made < last;
           made += runs.back().count) {
        add(runs, others.queues == 1 ? last - made : 1, "q" + std::to_string(made % others.queues));
        if (others.options) runs.back().options.max_attempts = 3;
        if (others.options && made % 2 == 0) runs.back().options.delay = std::chrono::hours(1);
      }
      feed.send(Incarnation(shard), feed.created(shard, std::move(runs)));
    }
    std::vector<CreatedRun> runs;
    add(runs, 1, "q0");
    add(runs, 1, "few");
    Created created = feed.created(shard, std::move(runs));
    const TaskId victim(created.shard, created.from);
    feed.send(Incarnation(shard), std::move(created));
    feed.send(Incarnation(), ActOn{TaskAction::kKill, {victim}, "it failed"});
  }
}

// Returns the milliseconds of the slower of the first two pages. Exits unless both are full.
double slowest_page(const Ledger& ledger, const char* queue, TaskState state, bool newest,
                    std::size_t limit) {
  TaskPage page;
  Seconds slowest{};
  for (int i = 0; i < 2; ++i) {
    const Seconds start = cpu_now();
    page = newest ? ledger.list_newest(queue, state, {}, page.next, limit).value()
                  : ledger.list_tasks(queue, state, {}, page.next, limit);
    slowest = std::max(slowest, cpu_now() - start);
    if (page.tasks.size() == limit) continue;
    std::printf("WRONG: a page has %zu of %zu tasks\n", page.tasks.size(), limit);
    std::exit(1);
  }
  return slowest.count() * 1e3;
}

void print_pages(const Others& others, std::uint64_t tasks) {
  LedgerFeed feed(kShards);
  fill(feed, others, tasks);
  std::printf("%-58s %10s %10s\n", others.what, "100 tasks", "1,000");
  const auto print = [&](const char* what, const char* queue, TaskState state, bool newest) {
    std::printf("  %-42s %-13s %7.2f ms %7.2f ms\n", what, newest ? "newest first" : "by id",
                slowest_page(feed.ledger(), queue, state, newest, 100),
                slowest_page(feed.ledger(), queue, state, newest, 1000));
  };
  for (const bool newest : {false, true}) {
    print("a small queue", "few", TaskState::kNone, newest);
    print("the dead tasks of a large queue", "q0", TaskState::kDead, newest);
    print("a large queue", "q0", TaskState::kNone, newest);
  }
  print("the dead tasks of all queues", "", TaskState::kDead, true);
  print("all tasks", "", TaskState::kNone, true);
}

}  // namespace
}  // namespace baton::center

int main(int argc, char** argv) {
  using namespace baton::center;
  const std::uint64_t tasks = argc > 1 ? std::strtoull(argv[1], nullptr, 10) : 10'000'000;
  print_pages({"beside plain tasks of one queue", 1, false}, tasks);
  print_pages({"beside 1,000 queues, mixed task by task", 1000, false}, tasks);
  print_pages({"beside three queues with options, ready and delayed", 3, true}, tasks);
  return 0;
}
