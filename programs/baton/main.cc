// The `baton` program.

#include <algorithm>
#include <string_view>

#include "agent/executors/compute_program.h"
#include "programs/baton/kit/program.h"

namespace {

using namespace baton::commands;

struct Verb {
  std::string_view name;
  void (*add)(Program&);
};

// In the order of --help.
constexpr Verb kVerbs[] = {{"status", add_status},
                           {"produce", add_produce},
                           {"consume", add_consume},
                           {"agent", add_agent},
                           {"task", add_task},
                           {"type", add_type},
                           {"worker", add_worker},
                           {"queue", add_queue},
                           {"dead", add_dead},
                           {"schedule", add_schedule},
                           {"topic", add_topic},
                           {"exchange", add_exchange},
                           {"events", add_events},
                           {"archive", add_archive},
                           {"outbox", add_outbox},
                           {"manager", add_manager},
                           {"shard", add_shard},
                           {"center", add_center},
                           {"backup", add_backup},
                           {"cert", add_cert},
                           {"user", add_user},
                           {"secret", add_secret},
                           {"whoami", add_whoami},
                           {"check", add_check},
                           {"dev", add_dev},
                           {"bench", add_bench},
                           {"fsck", add_fsck},
                           {"fence", add_fence},
                           {"completion", add_completion},
                           {"audit", add_audit}};

}  // namespace

int main(int argc, char** argv) {
  if (argc == 2 && std::string_view(argv[0]) == baton::agent::kComputeProgram)
    return baton::agent::compute_main(argv[1]);
  Program program;
  // Describing all verbs to the parser is a large part of a short command.
  const std::string_view first = argc > 1 ? argv[1] : "";
  const bool alone = first != "completion" && std::ranges::count(kVerbs, first, &Verb::name) > 0;
  for (const Verb& verb : kVerbs) {
    if (!alone || verb.name == first) verb.add(program);
  }
  return program.run(argc, argv);
}
