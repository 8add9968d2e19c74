// The `baton` program.

#include <string_view>

#include "agent/executors/compute_program.h"
#include "programs/baton/kit/program.h"

int main(int argc, char** argv) {
  if (argc == 1 && std::string_view(argv[0]) == baton::agent::kComputeProgram)
    return baton::agent::compute_main();
  baton::commands::Program program;
  add_produce(program);
  add_consume(program);
  add_agent(program);
  add_task(program);
  add_queue(program);
  add_dead(program);
  add_events(program);
  add_archive(program);
  add_manager(program);
  add_center(program);
  add_dev(program);
  add_bench(program);
  add_fsck(program);
  add_fence(program);
  add_completion(program);
  add_audit(program);
  return program.run(argc, argv);
}
