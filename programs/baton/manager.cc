// baton manager ls | remove

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "common/base/messages.h"
#include "programs/baton/kit/info_json.h"
#include "programs/baton/kit/program.h"
#include "programs/baton/kit/query.h"

namespace baton::commands {
namespace {

int list(CommonOptions common) {
  return run_query(std::move(common), [](Query& query) {
    query.admin().list_managers(query.timeout(),
                                [&query](Result<std::vector<client::ManagerInfo>> managers) {
                                  if (!managers.ok()) return query.fail(managers.status());
                                  RowWriter rows(query.out(), query.format(),
                                                 {{"name", "NAME"},
                                                  {"address", "ADDRESS"},
                                                  {"state", "STATE"},
                                                  {"since", "SINCE"},
                                                  {"tasks", "TASKS"},
                                                  {"lag", "LAG"},
                                                  {"sessions", "SESSIONS"},
                                                  {"shards", "SHARDS"},
                                                  {"sealed", "SEALED"},
                                                  {"clock_off_ms", "CLOCK_OFF_MS"}});
                                  for (const client::ManagerInfo& manager : managers.value())
                                    rows.add(to_json(manager));
                                  rows.finish();
                                  query.finish();
                                });
  });
}

int remove(CommonOptions common, const std::string& name) {
  return run_query(std::move(common), [&](Query& query) {
    query.admin().remove_manager(name, query.timeout(), [&query, name](const Status& status) {
      if (!status.ok()) return query.fail(status);
      print_message("removed: the name " + name + " is free");
      query.finish();
    });
  });
}

}  // namespace

void add_manager(Program& program) {
  CLI::App& noun = program.add_noun("manager", "List and remove managers");
  program.add_command(noun,
                      {.name = "ls",
                       .summary = "List the managers. Shows whether each is up and since when, its "
                                  "waiting tasks, how many\n"
                                  "of them the ledger does not know yet (LAG), and how far its "
                                  "clock is ahead of the others.",
                       .examples = "  baton manager ls\n"
                                   "  baton manager ls -o json"},
                      list);
  auto name = std::make_shared<std::string>();
  program
      .add_command(
          noun,
          {.name = "remove",
           .summary = "Remove a manager whose data is lost or sealed, so that a new one can use "
                      "its name. Its\n"
                      "unfinished tasks stay quarantined. Refused while the manager is up.",
           .examples = "  baton manager remove 127.0.0.1:7103",
           .formats = {}},
          [name](CommonOptions common) { return remove(std::move(common), *name); })
      .add_option("NAME", *name, "the name shown by `baton manager ls`")
      ->required()
      ->check([](const std::string& text) { return validate_manager_name(text).message(); });
}

}  // namespace baton::commands
