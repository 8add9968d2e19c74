// baton dead ls | show | redrive | purge

#include <memory>
#include <utility>

#include "programs/baton/kit/list_flags.h"
#include "programs/baton/kit/program.h"
#include "programs/baton/task/dead_show.h"
#include "programs/baton/task/listed_actions.h"

namespace baton::commands {
namespace {

void add_list(Program& program, CLI::App& noun) {
  struct Options {
    ListFlags flags;
    PageFlags pages;
  };
  auto options = std::make_shared<Options>();
  CLI::App& command = program.add_command(
      noun,
      {.name = "ls",
       .summary = "List the dead tasks of a queue, with the reason each one died.",
       .examples = "  baton dead ls -q mail\n"
                   "  baton dead ls -q mail --reason timeout --older-than 1d -o jsonl"},
      [options](CommonOptions common) {
        return run_query(std::move(common), [&](Query& query) {
          list_tasks(query,
                     options->flags.listing(client::TaskState::kDead, query.loop().wall_now()),
                     options->pages);
        });
      });
  options->flags.add_to(command, true);
  options->pages.add_to(command);
}

}  // namespace

void add_dead(Program& program) {
  CLI::App& noun = program.add_noun("dead", "Inspect, redrive and purge dead tasks");
  add_list(program, noun);
  add_dead_show(program, noun);
  add_listed_action(
      program, noun,
      {.name = "redrive",
       .summary = "Make dead tasks ready again in their queue, and reset their attempts.",
       .examples = "  baton dead redrive 17592186044417\n"
                   "  baton dead redrive -q mail --reason 'timed out' --dry-run\n"
                   "  baton dead redrive -q mail --older-than 1h --rate 50 --limit 1000 --yes"},
      {client::TaskState::kDead, TaskAction::kRedrive, "redrive", "redriven"});
  add_listed_action(program, noun,
                    {.name = "purge",
                     .summary = "Drop dead tasks permanently.",
                     .examples = "  baton dead purge -q mail --older-than 30d --dry-run\n"
                                 "  baton dead purge -q mail --older-than 30d --yes"},
                    {client::TaskState::kDead, TaskAction::kDiscard, "purge", "dropped"});
}

}  // namespace baton::commands
