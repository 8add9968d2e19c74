// baton dead ls | groups | reasons | show | redrive | purge

#include <memory>
#include <utility>

#include "programs/baton/kit/list_flags.h"
#include "programs/baton/kit/program.h"
#include "programs/baton/task/dead_groups.h"
#include "programs/baton/task/dead_show.h"
#include "programs/baton/task/listed_actions.h"
#include "programs/baton/task/task_lists.h"

namespace baton::commands {
namespace {

void add_list(Program& program, CLI::App& noun, const Program::CommandSpec& spec,
              void (*list)(Query&, const TaskListing&, const PageFlags&)) {
  struct Options {
    ListFlags flags;
    PageFlags pages;
  };
  auto options = std::make_shared<Options>();
  CLI::App& command = program.add_command(noun, spec, [options, list](CommonOptions common) {
    return run_query(std::move(common), [&](Query& query) {
      list(query, options->flags.listing(client::TaskState::kDead, query.loop().wall_now()),
           options->pages);
    });
  });
  options->flags.add_to(command, ListFlags::Use::kList);
  options->pages.add_to(command);
}

}  // namespace

void add_dead(Program& program) {
  CLI::App& noun = program.add_noun("dead", "Inspect, redrive and purge dead tasks");
  add_list(program, noun,
           {.name = "ls",
            .summary = "List dead tasks, with the reason each one died.",
            .examples = "  baton dead ls -q mail\n"
                        "  baton dead ls -q mail --reason timeout --older-than 1d -o jsonl"},
           list_tasks);
  add_dead_groups(program, noun);
  add_list(
      program, noun,
      {.name = "reasons",
       .summary =
           "Count dead tasks by queue and reason. Reasons that differ only in numbers are counted\n"
           "together, but different exit codes are counted separately.",
       .examples = "  baton dead reasons\n"
                   "  baton dead reasons -q mail --older-than 1d -o jsonl"},
      list_reasons);
  add_dead_show(program, noun);
  add_listed_action(
      program, noun,
      {.name = "redrive",
       .summary = "Make dead tasks ready again in their queue, and reset their attempts.",
       .examples = "  baton dead redrive 17592186044417\n"
                   "  baton dead redrive --group 1f3k9x2mqa-40-8kq2zj --yes\n"
                   "  baton dead redrive -q mail --reason-like 'timeout after 2 s' --dry-run\n"
                   "  baton dead redrive -q mail --older-than 1h --rate 50 --limit 1000 --yes"},
      {client::TaskState::kDead, TaskAction::kRedrive, "redrive", "redriven"});
  add_listed_action(program, noun,
                    {.name = "purge",
                     .summary = "Drop dead tasks permanently.",
                     .examples = "  baton dead purge -q mail --older-than 30d --dry-run\n"
                                 "  baton dead purge --group 1f3k9x2mqa-40-8kq2zj --dry-run\n"
                                 "  baton dead purge -q mail --older-than 30d --yes"},
                    {client::TaskState::kDead, TaskAction::kDiscard, "purge", "dropped"});
}

}  // namespace baton::commands
