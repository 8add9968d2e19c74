// baton manager ls | can-stop | remove

#include <algorithm>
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

void print_managers(Query& query, const std::vector<client::ManagerInfo>& managers) {
  std::vector<Column> columns{{"name", "NAME"},         {"address", "ADDRESS"},
                              {"state", "STATE"},       {"since", "SINCE"},
                              {"tasks", "TASKS"},       {"lag", "LAG"},
                              {"sessions", "SESSIONS"}, {"shards", "SHARDS"},
                              {"sealed", "SEALED"},     {"clock_off_ms", "CLOCK_OFF_MS"},
                              {"copies", "COPIES"}};
  if (std::ranges::any_of(managers, &client::ManagerInfo::tls))
    columns.insert(columns.end(), {{"tls", "TLS"}, {"auth", "AUTH"}});
  columns.push_back({"problems", "PROBLEMS", /*optional=*/true});
  RowWriter rows(query.out(), query.format(), std::move(columns));
  for (const client::ManagerInfo& manager : managers) rows.add(to_json(manager));
  rows.finish();
  query.finish();
}

int list(CommonOptions common) {
  return run_query(std::move(common), [](Query& query) {
    query.admin().list_managers(
        query.timeout(), [&query](const Result<std::vector<client::ManagerInfo>>& managers) {
          managers.ok() ? print_managers(query, managers.value()) : query.fail(managers.status());
        });
  });
}

void ask_to_remove_manager(Query& query, const std::string& name) {
  query.admin().remove_manager(name, query.timeout(), [&query, name](const Status& status) {
    if (!status.ok()) return query.fail(status);
    print_message("removed: the name " + name + " is free");
    query.finish();
  });
}

void ask_to_stop_manager(Query& query, const std::string& name) {
  query.admin().list_managers(
      query.timeout(), [&query, name](const Result<std::vector<client::ManagerInfo>>& managers) {
        if (!managers.ok()) return query.fail(managers.status());
        const auto judge = [&query, name, managers](const Result<client::Shards>& shards) {
          const Status possible = shards.ok()
                                      ? client::can_stop(managers.value(), shards.value(), name)
                                      : shards.status();
          if (!possible.ok()) return query.fail(possible);
          print_message(name + " can stop: a majority of every shard stays up");
          query.finish();
        };
        query.admin().list_shards(query.timeout(), judge);
      });
}

// Adds a verb whose argument is a manager's name.
void add_verb_on_manager(Program& program, CLI::App& noun, Program::CommandSpec spec,
                         void (*ask)(Query&, const std::string&)) {
  auto name = std::make_shared<std::string>();
  spec.formats = {};
  CLI::App& command = program.add_command(noun, spec, [name, ask](CommonOptions common) {
    return run_query(std::move(common), [&](Query& query) { ask(query, *name); });
  });
  command.add_option("NAME", *name, "the name shown by `baton manager ls`")
      ->required()
      ->check([](const std::string& text) { return validate_manager_name(text).message(); });
}

}  // namespace

void add_manager(Program& program) {
  CLI::App& noun = program.add_noun(
      "manager", "List and remove managers, and check whether a manager can be stopped");
  program.add_command(noun,
                      {.name = "ls",
                       .summary = "List the managers. Shows whether each is up and since when, its "
                                  "waiting tasks, how many\n"
                                  "of them the ledger does not know yet (LAG), and how far its "
                                  "clock is ahead of the others.",
                       .examples = "  baton manager ls\n"
                                   "  baton manager ls -o json"},
                      list);
  add_verb_on_manager(
      program, noun,
      {.name = "can-stop",
       .summary =
           "Check whether a manager can be stopped safely. Exits with 0 if every shard keeps\n"
           "a quorum without it, and with 4 otherwise.",
       .examples = "  baton manager can-stop b && systemctl restart baton-manager@b"},
      ask_to_stop_manager);
  add_verb_on_manager(
      program, noun,
      {.name = "remove",
       .summary =
           "Remove a manager whose data is lost or sealed, so that a new manager can use its "
           "name.\n"
           "Unfinished tasks that have no copy elsewhere are quarantined. Refused while the\n"
           "manager is up, or while a replicated shard has no quorum without it.",
       .examples = "  baton manager remove 127.0.0.1:7103"},
      ask_to_remove_manager);
}

}  // namespace baton::commands
