// What the allocator gives a center for each task of an application, including the tables of fixed size.
//
// memory_bench [TASKS]   (default 1,000,000)
#include <cstdio>
#include <cstdlib>

#include "bench/programs/task_memory.h"

int main(int argc, char** argv) {
  using namespace baton::center::bench;
  const std::uint64_t tasks = argc > 1 ? std::strtoull(argv[1], nullptr, 10) : 1'000'000;
  for (const KindOfTask& kind : kKindsOfTask) {
    const std::size_t before = allocated_bytes();
    ApplicationFeed application(kind);
    application.add(tasks);
    const auto for_each_task = [tasks](std::size_t bytes) {
      return static_cast<double>(bytes) / static_cast<double>(tasks);
    };
    std::printf("%-36s %6.1f bytes for each task, of which the ledger counts %.1f\n", kind.name,
                for_each_task(allocated_bytes() - before),
                for_each_task(application.feed().ledger().totals().memory_bytes));
    std::fflush(stdout);
  }
  return 0;
}
