// baton center status, finalize

#include <memory>
#include <utility>

#include "programs/baton/kit/confirm.h"
#include "programs/baton/kit/info_json.h"
#include "programs/baton/kit/program.h"
#include "programs/baton/kit/query.h"

namespace baton::commands {
namespace {

int status(CommonOptions common) {
  return run_query(std::move(common), [](Query& query) {
    query.admin().center_status(query.timeout(), [&query](Result<client::CenterInfo> center) {
      if (!center.ok()) return query.fail(center.status());
      query.print_and_finish(to_json(center.value()));
    });
  });
}

int finalize(CommonOptions common, bool yes) {
  const char* question =
      "finish the upgrade, so that older versions of Baton refuse this cluster's data?";
  if (const auto code = refuse_unconfirmed(yes, question, DryRun::kAbsent)) return *code;
  return run_query(std::move(common), [](Query& query) {
    query.admin().finalize(query.timeout(), [&query](Result<client::CenterInfo> center) {
      if (!center.ok()) return query.fail(center.status());
      query.print_and_finish(
          Json{{"feature_level", center.value().feature_level}, {"final", true}});
    });
  });
}

void add_finalize(Program& program, CLI::App& noun) {
  auto yes = std::make_shared<bool>(false);
  CLI::App& command = program.add_command(
      noun,
      {.name = "finalize",
       .summary =
           "Finish an upgrade: turn on the new features and formats while the cluster runs.\n"
           "There is no way back to the older version. Repeating it changes nothing.",
       .examples = "  baton center finalize\n"
                   "  baton center finalize --yes -o json"},
      [yes](CommonOptions common) { return finalize(std::move(common), *yes); });
  command.add_flag("-y,--yes", *yes, "do not ask for confirmation; required without a terminal");
}

}  // namespace

void add_center(Program& program) {
  CLI::App& noun = program.add_noun("center", "Inspect the center, and finish an upgrade");
  program.add_command(noun,
                      {.name = "status",
                       .summary = "Show the ledger's index, memory, tasks, sessions and counters.",
                       .examples = "  baton center status\n"
                                   "  baton center status -o json | jq .tasks_waiting"},
                      status);
  add_finalize(program, noun);
}

}  // namespace baton::commands
