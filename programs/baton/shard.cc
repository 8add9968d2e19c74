// baton shard ls | recover

#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "common/base/generations.h"
#include "common/base/messages.h"
#include "programs/baton/kit/confirm.h"
#include "programs/baton/kit/info_json.h"
#include "programs/baton/kit/move_text.h"
#include "programs/baton/kit/program.h"
#include "programs/baton/kit/query.h"

namespace baton::commands {
namespace {

// Returns the names, each with what is unusual about it: "A,B(down),C(standby,behind,lag=12)".
Json copies_in_short(const client::ShardInfo& shard) {
  Json copies = Json::array();
  for (const client::CopyInfo& copy : shard.copies) {
    Json notes = Json::array();
    if (copy.role == client::CenterRole::kStandby) notes.push_back("standby");
    if (copy.state != client::CenterState::kUp) {
      notes.push_back(std::string(to_string(copy.state)));
      if (copy.lag > 0) notes.push_back("lag=" + std::to_string(copy.lag));
    }
    for (const std::string& problem : problems_of(copy.health)) notes.push_back(problem);
    copies.push_back(copy.manager + (notes.empty() ? "" : "(" + plain_text(notes) + ")"));
  }
  return copies;
}

std::string placement_notes(const client::ShardInfo& shard) {
  std::string notes = move_text(shard);
  if (shard.shares_zone) notes += notes.empty() ? "shares a zone" : ", shares a zone";
  return notes;
}

// Such an owner refuses tasks, although no list shows a problem.
bool owner_waits_to_lead(const client::ShardInfo& shard) {
  if (shard.sealed || shard.leader.empty() || shard.leader == shard.owner) return false;
  const auto own = std::ranges::find(shard.copies, shard.owner, &client::CopyInfo::manager);
  return own != shard.copies.end() && own->state == client::CenterState::kUp &&
         problems_of(own->health).empty();
}

void print_shards(Query& query, const client::Shards& shards) {
  RowWriter rows(query.out(), query.format(),
                 {{"shard", "SHARD"},
                  {"owner", "OWNER"},
                  {"leader", "LEADER"},
                  {"term", "TERM"},
                  {"state", "STATE"},
                  {"tasks", "TASKS"},
                  {"sealed", "SEALED"},
                  {"copies", "COPIES"},
                  {"topic", "TOPIC", /*optional=*/true},
                  {"notes", "NOTES", /*optional=*/true, /*by_itself=*/true}});
  for (const client::ShardInfo& shard : shards) {
    Json row = to_json(shard);
    if (query.format() == OutputFormat::kTable) {
      row["copies"] = copies_in_short(shard);
      row["notes"] = placement_notes(shard);
    }
    rows.add(row);
  }
  rows.finish();
  for (const client::ShardInfo& shard : shards) {
    if (owner_waits_to_lead(shard))
      print_message(
          "note: " + shard.owner +
          " stores no new tasks until it leads its shard again, which takes a minute after "
          "a full or slow disk");
  }
  const auto is_in_doubt = [](const client::ShardInfo& shard) {
    const auto count = [&shard](client::CenterState state) {
      return std::ranges::count(shard.copies, state, &client::CopyInfo::state);
    };
    return shard.state == client::ShardState::kUnavailable &&
           count(client::CenterState::kDoubtful) > 0 && count(client::CenterState::kDown) == 1;
  };
  if (std::ranges::any_of(shards, is_in_doubt))
    print_message(
        "hint: if one manager is gone for good, restart the doubtful ones with --trust-tail; what "
        "only the lost machine had is lost");
  query.finish();
}

int list_shards(CommonOptions common) {
  return run_query(std::move(common), [](Query& query) {
    query.admin().list_shards(query.timeout(), [&query](const Result<client::Shards>& shards) {
      shards.ok() ? print_shards(query, shards.value()) : query.fail(shards.status());
    });
  });
}

struct RecoverFlags {
  std::uint32_t shard = 0;
  bool dry_run = false;
  bool yes = false;
};

void tell_recovery(const client::ShardRecovery& recovery, bool dry_run) {
  const std::string shard = "shard " + std::to_string(recovery.shard.value());
  if (dry_run && !recovery.trust_tail.empty()) {
    print_message("First try restarting " + plain_text(Json(recovery.trust_tail)) +
                  " with --trust-tail: " + shard + " then goes on, and is not sealed.");
    print_message("What only the lost machine had is lost. With `shard recover` instead:");
  }
  if (is_topic_shard(recovery.shard)) {
    return print_message(
        (dry_run ? shard + " would continue" : "recovering: " + shard + " continues") +
        " from the copy at " + recovery.manager +
        ", permanently sealed: its topic can then only be read. That copy lacks " +
        std::to_string(recovery.missing) + " known events, and perhaps those of the last second.");
  }
  const std::string source = " from the copy at " + recovery.manager + ", and take";
  const std::string lacks = "lacks " + std::to_string(recovery.missing) + " known task" +
                            (recovery.missing == 1 ? "" : "s");
  if (!dry_run)
    return print_message("recovering: " + shard + " continues" + source + "s no new tasks. It " +
                         lacks);
  print_message(shard + " would continue" + source + " no new tasks.");
  print_message("That copy " + lacks +
                (recovery.missing == 0 ? "." : "; the unfinished ones would be quarantined."));
  print_message(
      "Tasks, results and checkpoints that were confirmed in the last moment may be lost.");
}

int ask_to_recover(CommonOptions common, ShardId shard, bool dry_run) {
  return run_query(std::move(common), [=](Query& query) {
    query.admin().recover_shard(shard, dry_run, query.timeout(),
                                [&query, dry_run](const Result<client::ShardRecovery>& recovery) {
                                  if (!recovery.ok()) return query.fail(recovery.status());
                                  tell_recovery(recovery.value(), dry_run);
                                  query.finish();
                                });
  });
}

// The question is asked between two runs of the loop, which would hold Ctrl-C back.
int recover_shard(CommonOptions common, const RecoverFlags& flags) {
  const ShardId shard(flags.shard);
  const int foreseen = ask_to_recover(common, shard, /*dry_run=*/true);
  if (foreseen != 0 || flags.dry_run) return foreseen;
  const std::string question =
      "give up the other copies of shard " + std::to_string(flags.shard) + " permanently?";
  if (const auto code = refuse_unconfirmed(flags.yes, question)) return *code;
  return ask_to_recover(std::move(common), shard, /*dry_run=*/false);
}

void add_shard_recover(Program& program, CLI::App& noun) {
  auto flags = std::make_shared<RecoverFlags>();
  CLI::App& command = program.add_command(
      noun,
      {.name = "recover",
       .summary =
           "Recover a shard that has permanently lost its quorum, from the best copy that is up.\n"
           "First prints what may be lost. The shard accepts no new tasks afterwards.",
       .examples = "  baton shard recover 2 --dry-run\n"
                   "  baton shard recover 2 --yes",
       .formats = {}},
      [flags](CommonOptions common) { return recover_shard(std::move(common), *flags); });
  command.add_option("SHARD", flags->shard, "the number shown by `baton shard ls`")
      ->type_name("N")
      ->required()
      ->check(CLI::Range(0U, kShardIdMax).description(""));
  CLI::Option* dry = command.add_flag("--dry-run", flags->dry_run, "only say what may be lost");
  command
      .add_flag("-y,--yes", flags->yes, "do not ask for confirmation; required without a terminal")
      ->excludes(dry);
}

}  // namespace

void add_shard(Program& program) {
  CLI::App& noun = program.add_noun("shard", "List the shards with their copies, and recover one");
  program.add_command(
      noun,
      {.name = "ls",
       .summary = "List the shards with their owners, their leaders and the state of their copies.",
       .examples = "  baton shard ls\n"
                   "  baton shard ls -o json"},
      list_shards);
  add_shard_recover(program, noun);
}

}  // namespace baton::commands
