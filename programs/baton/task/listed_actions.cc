#include "programs/baton/task/listed_actions.h"

#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

#include "programs/baton/kit/confirm.h"
#include "programs/baton/kit/count_check.h"
#include "programs/baton/kit/list_flags.h"
#include "programs/baton/task/bulk.h"

namespace baton::commands {
namespace {

struct Options {
  std::vector<std::string> ids;
  ListFlags flags;
  std::uint32_t rate = 0;  // 0 means unlimited.
  std::uint64_t limit = 0;
  BulkFlags bulk;
};

int act(CommonOptions common, const std::string& noun, const ListedAction& spec,
        const Options& options) {
  const std::string command = noun + " " + spec.verb;
  const bool listed = options.ids.empty();
  if (listed && options.flags.queue.empty())
    return usage_error(command, "give task ids, or a queue with -q");
  const bool filters =
      options.flags.given() || (!options.flags.reason.empty() && !spec.stores_reason);
  if (!listed && filters) return usage_error(command, "ids cannot be combined with -q or filters");
  const bool ask = (listed || names_many(options.ids)) && !options.bulk.dry_run;
  const std::string which = listed ? "the " + std::string(client::to_string(spec.state)) +
                                         " tasks of queue '" + options.flags.queue +
                                         "' that match the filters"
                                   : "all of these tasks";
  if (const auto code = refuse_unconfirmed(options.bulk.yes || !ask, spec.verb + " " + which + "?"))
    return *code;
  return run_query(std::move(common), [&](Query& query) {
    BulkPlan plan;
    plan.action = spec.action;
    plan.done = spec.done;
    if (!listed) plan.reason = options.flags.reason;
    plan.limit = options.limit;
    if (options.rate > 0) plan.rate = options.rate;
    plan.dry_run = options.bulk.dry_run;
    auto ids = listed ? make_listed_ids(query.loop(), query.admin(),
                                        options.flags.listing(spec.state, query.loop().wall_now()),
                                        query.timeout())
                      : make_named_ids(query.loop(), options.ids);
    query.own(std::make_unique<BulkAction>(query, plan, std::move(ids))).start();
  });
}

}  // namespace

void add_listed_action(Program& program, CLI::App& noun, const Program::CommandSpec& command_spec,
                       const ListedAction& action) {
  auto options = std::make_shared<Options>();
  CLI::App& command = program.add_command(
      noun, command_spec, [options, action, name = noun.get_name()](CommonOptions common) {
        return act(std::move(common), name, action, *options);
      });
  command
      .add_option("ID", options->ids,
                  "the tasks; - reads ids from standard input; omit to select with -q")
      ->check(check_id_word);
  options->flags.add_to(command, ListFlags::Use::kAction);
  if (action.stores_reason) {
    CLI::Option* reason = command.get_option("--reason");
    reason->description("with ids, the reason to store; with -q, " + reason->get_description());
  }
  command.add_option("--rate", options->rate, "at most this many tasks per second")
      ->check(CLI::Range(1U, 1'000'000U));
  command.add_option("--limit", options->limit, "at most this many tasks in total")
      ->check(at_least_one());
  options->bulk.add_to(command);
}

}  // namespace baton::commands
