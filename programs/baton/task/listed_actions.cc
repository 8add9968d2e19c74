#include "programs/baton/task/listed_actions.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "common/base/text/plain_text.h"
#include "programs/baton/kit/confirm.h"
#include "programs/baton/kit/count_check.h"
#include "programs/baton/kit/give_up.h"
#include "programs/baton/kit/list_flags.h"
#include "programs/baton/kit/short_text.h"
#include "programs/baton/task/bulk.h"
#include "programs/baton/task/workflow_show.h"

namespace baton::commands {
namespace {

struct Options {
  std::vector<std::string> ids;
  ListFlags flags;
  std::optional<client::ErrorGroupId> group;
  std::uint32_t rate = 0;  // 0 means unlimited.
  std::uint64_t limit = 0;
  bool force = false;
  BulkFlags bulk;
};

std::unique_ptr<TaskIds> selected_ids(Query& query, const ListedAction& spec,
                                      const Options& options) {
  TaskListing listing = options.flags.listing(spec.state, query.loop().wall_now());
  listing.group = options.group;
  if (options.group) listing.filter.newest_first = true;
  return make_listed_ids(query.loop(), query.admin(), std::move(listing), query.timeout());
}

std::string selection_text(const ListedAction& spec, const Options& options) {
  if (!options.ids.empty()) return "all of these tasks";
  if (options.group) return "the group of " + counted(options.group->count, "dead task");
  return "the " + std::string(client::to_string(spec.state)) + " tasks of queue '" +
         options.flags.queue + "' that match the filters";
}

// Counts the remaining ids, until the sum reaches `limit`.
void count_ids(TaskIds& ids, std::uint64_t sum, std::uint64_t limit,
               const std::function<void(const Result<std::uint64_t>&)>& done) {
  constexpr std::size_t kPageIds = 1000;
  ids.next(kPageIds, [&ids, sum, limit, done](const Result<std::vector<TaskId>>& page) {
    if (!page.ok()) return done(page.status());
    const std::uint64_t seen = sum + page.value().size();
    if (page.value().empty() || seen >= limit) return done(std::min(seen, limit));
    count_ids(ids, seen, limit, done);
  });
}

void foresee_discard(const ListedAction& spec, const Options& options, Query& query,
                     const TellLoss& tell) {
  TaskIds& ids = query.own(selected_ids(query, spec, options));
  count_ids(ids, 0, options.limit == 0 ? UINT64_MAX : options.limit,
            [&ids, state = spec.state, tell](const Result<std::uint64_t>& count) {
              if (!count.ok()) return tell(count.status());
              LossList list;
              list.add(count.value(), std::string(client::to_string(state)) + " task");
              tell(joined(std::array{ids.warning(), list.warning("this gives up")}, "\n"));
            });
}

int run_action(const CommonOptions& common, const ListedAction& spec, const Options& options) {
  const bool listed = options.ids.empty();
  return run_query(common, [&](Query& query) {
    BulkPlan plan;
    plan.action = forced_if(options.force, spec.action);
    plan.done = spec.done;
    if (!listed) plan.reason = options.flags.reason;
    plan.limit = options.limit;
    if (options.rate > 0) plan.rate = options.rate;
    plan.dry_run = options.bulk.dry_run;
    auto ids = listed ? selected_ids(query, spec, options)
                      : ids_to_act_on(query, spec.action, options.ids, options.bulk.dry_run);
    query.own(std::make_unique<BulkAction>(query, plan, std::move(ids))).start();
  });
}

int act(const CommonOptions& common, const std::string& noun, const ListedAction& spec,
        const Options& options) {
  const std::string command = noun + " " + spec.verb;
  const bool listed = options.ids.empty();
  if (options.group && (!listed || options.flags.splits_groups()))
    return usage_error(
        command, "--group cannot be combined with ids, or with filters other than -q and --type");
  if (listed && options.flags.queue.empty() && !options.group)
    return usage_error(command, "give task ids, or a queue with -q");
  const bool filters =
      options.flags.given() || (!options.flags.reason.empty() && !spec.stores_reason);
  if (!listed && filters) return usage_error(command, "ids cannot be combined with -q or filters");
  const bool ask = (listed || names_many(options.ids)) && !options.bulk.dry_run;
  const std::string question = spec.verb + " " + selection_text(spec, options) + "?";
  const auto carry_out = [&] { return run_action(common, spec, options); };
  // With --yes or --dry-run, the output has a row for each task.
  if (options.bulk.yes || !ask) return carry_out();
  if (listed && spec.action == TaskAction::kDiscard)
    return give_up(
        common, {},
        {question, std::bind_front(foresee_discard, spec, std::cref(options)), carry_out});
  if (const auto code = refuse_unconfirmed(/*yes=*/false, question)) return *code;
  return carry_out();
}

}  // namespace

void add_listed_action(Program& program, CLI::App& noun, const Program::CommandSpec& command_spec,
                       const ListedAction& action) {
  auto options = std::make_shared<Options>();
  CLI::App& command = program.add_command(
      noun, command_spec, [options, action, name = noun.get_name()](const CommonOptions& common) {
        return act(common, name, action, *options);
      });
  command
      .add_option("ID", options->ids,
                  "the tasks; - reads ids from standard input; omit to select with -q")
      ->check(check_id_word);
  options->flags.add_to(command, ListFlags::Use::kAction);
  if (action.state == client::TaskState::kDead) {
    command
        .add_option_function<std::string>(
            "--group",
            [options](const std::string& text) {
              options->group = client::parse_error_group_id(text).value();
            },
            "the tasks that `baton dead groups` has counted under this id, and none that died "
            "later")
        ->type_name("GROUP")
        ->check([](const std::string& text) {
          return client::parse_error_group_id(text).status().message();
        });
  }
  if (action.stores_reason) {
    CLI::Option* reason = command.get_option("--reason");
    reason->description("with ids, the reason to store; with -q, " + reason->get_description());
  }
  command.add_option("--rate", options->rate, "at most this many tasks per second")
      ->check(CLI::Range(1U, 1'000'000U));
  command.add_option("--limit", options->limit, "at most this many tasks in total")
      ->check(at_least_one());
  if (action.action == TaskAction::kRedrive) {
    command.add_flag("--force", options->force,
                     "also redrive tasks that a newer task with the same --latest key has "
                     "overtaken; let a workflow "
                     "repeat its failed step although later steps have begun, or start over if its "
                     "steps are lost");
  }
  options->bulk.add_to(command);
}

}  // namespace baton::commands
