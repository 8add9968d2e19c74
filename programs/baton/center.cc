// baton center status, ls, add, remove, transfer, can-stop, set, finalize

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "common/base/limits.h"
#include "common/base/messages.h"
#include "common/base/text/duration_text.h"
#include "common/daemon/flags.h"
#include "programs/baton/kit/confirm.h"
#include "programs/baton/kit/give_up.h"
#include "programs/baton/kit/info_json.h"
#include "programs/baton/kit/program.h"
#include "programs/baton/kit/query.h"

namespace baton::commands {
namespace {

void warn_of_unfinished_restore(const client::CenterInfo& center) {
  if (center.missing_copies > 0) {
    const std::string before = std::to_string(center.replicas + center.missing_copies);
    print_message("warning: the cluster keeps fewer copies than the " + before +
                  " that it had at the backup: run `baton center set --replicas " + before + "`");
  }
  if (center.missing_centers > 0)
    print_message("warning: the cluster has fewer centers than the " +
                  std::to_string(center.voters + center.missing_centers) +
                  " that it had at the backup: see `baton center add`");
  if (center.missing_copies > 0 || center.missing_centers > 0)
    print_message("hint: if it is to stay smaller, run `baton backup accept-size`");
  if (center.restore_hold)
    print_message(
        "warning: schedules and the retention of topics are on hold since the restore, until "
        "`baton backup release`");
}

void warn_of_memory(const client::CenterInfo& center) {
  if (center.memory_warning.empty()) return;
  const char* effect = center.memory_refusing ? "are refused" : "may soon be refused";
  print_message(std::string("warning: new tasks ") + effect + ", because " + center.memory_warning);
}

int status(CommonOptions common) {
  return run_query(std::move(common), [](Query& query) {
    query.admin().center_status(query.timeout(), [&query](Result<client::CenterInfo> center) {
      if (!center.ok()) return query.fail(center.status());
      Json json = to_json(center.value());
      if (query.format() == OutputFormat::kTable && center.value().repair_after == Millis(0))
        json["repair_after_ms"] = "off";
      query.print_and_finish(json);
      warn_of_unfinished_restore(center.value());
      warn_of_memory(center.value());
    });
  });
}

// Returns a callback that fails the query, or passes on the centers and finishes it.
auto with_centers(Query& query, std::function<Status(const client::Centers&)> tell) {
  return [&query, tell = std::move(tell)](const Result<client::Centers>& centers) {
    const Status told = centers.ok() ? tell(centers.value()) : centers.status();
    told.ok() ? query.finish() : query.fail(told);
  };
}

Status say(const std::string& text) {
  print_message(text);
  return {};
}

void print_centers(Query& query, const client::Centers& centers) {
  RowWriter rows(query.out(), query.format(),
                 {{"name", "NAME"},
                  {"id", "ID"},
                  {"address", "ADDRESS"},
                  {"role", "ROLE"},
                  {"state", "STATE"},
                  {"index", "INDEX"},
                  {"lag", "LAG"},
                  {"verified_index", "VERIFIED_INDEX"},
                  {"version", "VERSION"},
                  {"feature_level_max", "FEATURE_LEVEL_MAX"},
                  {"problems", "PROBLEMS", /*optional=*/true}});
  for (const client::CenterMember& center : centers) rows.add(to_json(center));
  rows.finish();
}

// Prints what the centers know without a leader. The command still fails, as scripts expect.
void survey_and_fail(Query& query, const Status& why) {
  if (why.cause() != ErrorCause::kCenterUnreachable) return query.fail(why);
  constexpr Duration kTimeout = std::chrono::seconds(3);  // longer than the client's backoff
  query.admin().survey_centers(kTimeout, [&query, why](const Result<client::Centers>& centers) {
    if (!centers.ok() || centers.value().empty()) return query.fail(why);
    print_centers(query, centers.value());
    for (const client::CenterMember& center : centers.value()) {
      // A leader has an index only if it has answered after all.
      if (center.role == client::CenterRole::kLeader && center.index == 0)
        print_message("note: " + center.name +
                      " leads, but this manager cannot reach it. Use another manager.");
    }
    query.fail(why);
  });
}

int list_centers(CommonOptions common) {
  return run_query(std::move(common), [](Query& query) {
    query.admin().list_centers(query.timeout(), [&query](const Result<client::Centers>& centers) {
      if (!centers.ok()) return survey_and_fail(query, centers.status());
      print_centers(query, centers.value());
      query.finish();
    });
  });
}

struct NamedCenter {
  std::string name;
  std::string address;
};

void ask_to_add(Query& query, const NamedCenter& center) {
  query.admin().add_center(
      center.name, center.address, query.timeout(), with_centers(query, [center](const auto&) {
        return say("added: " + center.name + " joins as soon as it runs at " + center.address);
      }));
}

void ask_to_remove(Query& query, const NamedCenter& center) {
  query.admin().remove_center(center.name, query.timeout(),
                              with_centers(query, [center](const auto&) {
                                return say("removed: the name " + center.name + " is free");
                              }));
}

void ask_to_transfer(Query& query, const NamedCenter& center) {
  query.admin().transfer_lead(
      center.name, query.timeout(), with_centers(query, [](const client::Centers& centers) {
        const auto leader =
            std::ranges::find(centers, client::CenterRole::kLeader, &client::CenterMember::role);
        return say((leader == centers.end() ? "another center" : leader->name) + " leads");
      }));
}

void ask_to_stop(Query& query, const NamedCenter& center) {
  query.admin().list_centers(
      query.timeout(), with_centers(query, [center](const client::Centers& centers) {
        const Status possible = client::can_stop(centers, center.name);
        return possible.ok() ? say(center.name + " can stop: a majority stays up") : possible;
      }));
}

// Adds a verb whose first argument is a center's name.
CLI::Option& add_verb_on_center(Program& program, CLI::App& noun, Program::CommandSpec spec,
                                void (*ask)(Query&, const NamedCenter&),
                                bool with_address = false) {
  auto center = std::make_shared<NamedCenter>();
  spec.formats = {};
  CLI::App& command = program.add_command(noun, spec, [center, ask](CommonOptions common) {
    return run_query(std::move(common), [&](Query& query) { ask(query, *center); });
  });
  CLI::Option* name =
      command.add_option("NAME", center->name, "the center's --name")
          ->check([](const std::string& text) { return validate_center_name(text).message(); });
  if (with_address) {
    command
        .add_option("ADDRESS", center->address,
                    "the address at which the other daemons reach the new center's --listen port")
        ->type_name("HOST:PORT")
        ->required()
        ->check(
            [](const std::string& text) { return parse_center_address(text).status().message(); });
  }
  return *name;
}

void add_member_verbs(Program& program, CLI::App& noun) {
  program.add_command(noun,
                      {.name = "ls",
                       .summary = "List the centers with their roles, states and replication lag.",
                       .examples = "  baton center ls\n"
                                   "  baton center ls -o json"},
                      list_centers);
  add_verb_on_center(
      program, noun,
      {.name = "add",
       .summary =
           "Add a center whose data directory is empty. It joins as a learner (standby), and is\n"
           "promoted when that gives the cluster 3 or 5 voters. Safe to repeat.",
       .examples = "  baton center add c2 10.0.0.2:10000"},
      ask_to_add, /*with_address=*/true)
      .required();
  add_verb_on_center(
      program, noun,
      {.name = "remove",
       .summary = "Remove a center, which then exits. Refused if the others would have no quorum.",
       .examples = "  baton center remove c2"},
      ask_to_remove)
      .required();
  add_verb_on_center(
      program, noun,
      {.name = "transfer",
       .summary = "Make the named center the leader, or without a name any other voter.\n"
                  "Returns when the new leader has taken over.",
       .examples = "  baton center transfer\n"
                   "  baton center transfer c2"},
      ask_to_transfer);
  add_verb_on_center(
      program, noun,
      {.name = "can-stop",
       .summary =
           "Check whether a center can be stopped safely. Exits with 0 if the other centers\n"
           "keep a quorum, and with 4 if they do not.",
       .examples = "  baton center can-stop c2 && systemctl restart baton-center"},
      ask_to_stop)
      .required();
}

struct ClusterSettings {
  std::uint32_t replicas = 0;  // 0 keeps the number.
  std::optional<Millis> repair_after;
  std::uint64_t finished_max = 0;  // 0 keeps the limit.
  LossFlags loss{InScripts::kGoesOn};
};

Result<Millis> parse_repair_after(const std::string& text) {
  if (text == "off") return Millis(0);
  const Result<Millis> given = parse_duration(text);
  if (given.ok() && given.value() >= kRepairAfterMin && given.value() <= kRepairAfterMax)
    return given.value();
  return Status(ErrorCode::kInvalidArgument, "must be off, or a duration from " +
                                                 to_text(kRepairAfterMin) + " to " +
                                                 to_text(kRepairAfterMax) + ", such as 30m");
}

void set_finished_max(Query& query, const ClusterSettings& settings) {
  if (settings.finished_max == 0) return query.finish();
  query.admin().set_finished_max(
      settings.finished_max, query.timeout(), [&query](const Result<client::CenterInfo>& center) {
        if (!center.ok()) return query.fail(center.status());
        print_message("set: the limit of finished tasks in all queues is " +
                      std::to_string(center.value().finished_max));
        query.finish();
      });
}

void set_repair_after(Query& query, const ClusterSettings& settings) {
  if (!settings.repair_after) return set_finished_max(query, settings);
  query.admin().set_repair_after(
      *settings.repair_after, query.timeout(),
      [&query, settings](const Result<client::CenterInfo>& center) {
        if (!center.ok()) return query.fail(center.status());
        const Millis set = center.value().repair_after;
        print_message(set == Millis(0)
                          ? "set: repair is off"
                          : "set: a manager's copies are made anew after it has been down for " +
                                to_text(set));
        if (set != Millis(0) && center.value().replicas == 1)
          print_message("note: repair needs three copies, and this cluster has one");
        set_finished_max(query, settings);
      });
}

void set_replicas(Query& query, const ClusterSettings& settings) {
  if (settings.replicas == 0) return set_repair_after(query, settings);
  query.admin().set_replicas(
      settings.replicas, query.timeout(),
      [&query, settings](const Result<client::CenterInfo>& center) {
        if (!center.ok()) return query.fail(center.status());
        print_message(
            center.value().replicas == 1
                ? "set: each shard has one copy"
                : "set: each shard gets three copies; `baton shard ls` shows the progress");
        set_repair_after(query, settings);
      });
}

int change_cluster(const CommonOptions& common, const ClusterSettings& settings) {
  if (settings.replicas == 0 && !settings.repair_after && settings.finished_max == 0)
    return usage_error("center set", "--replicas, --repair-after or --finished-max is required");
  const auto set = [&] {
    return run_query(common, [&](Query& query) { set_replicas(query, settings); });
  };
  if (settings.finished_max == 0 && !settings.loss.dry_run) return set();
  const auto foresee = [limit = settings.finished_max](Query& query, const TellLoss& tell) {
    query.admin().center_status(
        query.timeout(), [limit, tell](const Result<client::CenterInfo>& center) {
          if (!center.ok()) return tell(center.status());
          LossList list;
          const std::uint64_t kept = center.value().finished_kept;
          if (limit != 0 && kept > limit) list.add(kept - limit, "finished task");
          tell(list.warning("with this limit, the queues that keep the most give up"));
        });
  };
  return give_up(common, settings.loss, {"lower the limit?", foresee, set});
}

void add_center_set(Program& program, CLI::App& noun) {
  auto settings = std::make_shared<ClusterSettings>();
  CLI::App& command = program.add_command(
      noun,
      {.name = "set",
       .summary = "Set the cluster's copies, their repair, or its limit of finished tasks.\n"
                  "Returns at once. There is no way back to one copy. Safe to repeat.",
       .examples = "  baton center set --replicas 3\n"
                   "  baton center set --repair-after 30m\n"
                   "  baton center set --finished-max 5000000",
       .formats = {}},
      [settings](const CommonOptions& common) { return change_cluster(common, *settings); });
  add_replicas_flag(command, settings->replicas,
                    "copies of every payload; 3 needs three managers that are up");
  command
      .add_option_function<std::string>(
          "--repair-after",
          [settings](const std::string& text) {
            const Result<Millis> after = parse_repair_after(text);
            if (!after.ok()) throw CLI::ValidationError("--repair-after", after.status().message());
            settings->repair_after = after.value();
          },
          "how long a manager may be down before its copies are made anew on others, or off")
      ->type_name("DURATION");
  command
      .add_option("--finished-max", settings->finished_max,
                  "how many finished tasks all queues together keep; beyond that, the queue that "
                  "keeps the most loses its oldest")
      ->type_name("N")
      ->check(CLI::Range(std::uint64_t{1}, kKeepCountMax));
  settings->loss.add_to(command);
}

// A leader that has not been upgraded is at its own newest level already, and so reports success.
void report_final_level(Query& query, std::uint32_t level,
                        const std::function<void(const Status&)>& on_error) {
  query.admin().list_centers(query.timeout(), [&query, level,
                                               on_error](const Result<client::Centers>& centers) {
    // Before 0.3.0 there is only one center, and no list.
    if (!centers.ok() && centers.status().code() != ErrorCode::kUnsupportedVersion)
      return on_error(centers.status());
    for (const client::CenterMember& center : centers.ok() ? centers.value() : client::Centers()) {
      if (center.feature_level_max > level) {
        return query.fail({ErrorCode::kConflict,
                           "upgrade the leading center first: it is older than " + center.name});
      }
    }
    query.print_and_finish(Json{{"feature_level", level}, {"final", true}});
  });
}

// A center that has just started waits for its managers, and may act after the timeout. Only
// asking again tells whether it has, and that does no harm.
void try_to_finalize(Query& query, int tries) {
  const auto on_error = [&query, tries](const Status& error) {
    const bool may_pass =
        is_retriable(error.code()) || error.code() == ErrorCode::kDeadlineExceeded;
    if (!may_pass || tries == 1 || query.client().metrics().connections_opened == 0)
      return query.fail(error);
    print_message("note: trying again: " + error.message());
    try_to_finalize(query, tries - 1);
  };
  query.admin().finalize(query.timeout(), [&query, on_error](Result<client::CenterInfo> center) {
    if (!center.ok()) return on_error(center.status());
    report_final_level(query, center.value().feature_level, on_error);
  });
}

int finalize(CommonOptions common, bool yes) {
  const char* question =
      "finish the upgrade, so that older versions of Baton refuse this cluster's data?";
  if (const auto code = refuse_unconfirmed(yes, question, DryRun::kAbsent)) return *code;
  return run_query(std::move(common), [](Query& query) { try_to_finalize(query, /*tries=*/3); });
}

void add_finalize(Program& program, CLI::App& noun) {
  auto yes = std::make_shared<bool>(false);
  CLI::App& command = program.add_command(
      noun,
      {.name = "finalize",
       .summary =
           "Finish an upgrade: turn on the new features and formats while the cluster runs.\n"
           "You cannot roll back to the older version afterwards. Safe to repeat.",
       .examples = "  baton center finalize\n"
                   "  baton center finalize --yes -o json"},
      [yes](CommonOptions common) { return finalize(std::move(common), *yes); });
  command.add_flag("-y,--yes", *yes, "do not ask for confirmation; required without a terminal");
}

}  // namespace

void add_center(Program& program) {
  CLI::App& noun = program.add_noun(
      "center", "Inspect, add and remove centers, set the number of copies, and finish an upgrade");
  program.add_command(noun,
                      {.name = "status",
                       .summary = "Show the ledger's index, memory, tasks, sessions and counters.",
                       .examples = "  baton center status\n"
                                   "  baton center status -o json | jq .tasks_waiting"},
                      status);
  add_member_verbs(program, noun);
  add_center_set(program, noun);
  add_finalize(program, noun);
}

}  // namespace baton::commands
