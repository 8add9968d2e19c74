#include "programs/baton/backup/after_restore.h"

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include <leveldb/env.h>

#include "backup/cluster_link.h"
#include "common/base/messages.h"
#include "programs/baton/backup/consequences.h"
#include "programs/baton/kit/give_up.h"
#include "programs/baton/topic/topic_loss.h"

namespace baton::commands {
namespace {

constexpr std::uint32_t kSchedulesPerRequest = 1000;

struct AfterRestore {
  v1::BackupRequest request;
  std::string if_changed;
  std::string if_unchanged;
};

int ask_restored_center(CommonOptions common, const AfterRestore& verb) {
  Runtime runtime(std::move(common));
  AsioWorker worker(runtime.loop());
  std::optional<backup::ClusterLink> link;
  const auto on_answer = [&](const Result<backup::Answer>& answer) {
    // This is how a center answers a request that it does not know.
    if (answer.status().code() == ErrorCode::kInvalidArgument)
      return runtime.fail({ErrorCode::kUnsupportedVersion,
                           "the leading center is too old for this command: upgrade it"});
    if (!answer.ok()) return runtime.fail(answer.status());
    print_message(answer.value().head.changed() ? verb.if_changed : verb.if_unchanged);
    runtime.finish(0);
  };
  return runtime.run([&] {
    const Result<std::string> secret = runtime.load_credentials();
    if (!secret.ok()) return runtime.fail(secret.status());
    backup::FetchOptions options;
    for (const std::string& manager : runtime.options().managers)
      options.managers.push_back(parse_address(manager).value());
    if (!secret.value().empty()) options.secret = [secret] { return secret.value(); };
    link.emplace(NodeContext{runtime.loop(), worker, runtime.transport(), *leveldb::Env::Default(),
                             runtime.logger(), system_seed()},
                 options);
    link->ask("", verb.request, runtime.options().timeout, on_answer, runtime.options().timeout);
  });
}

// Adds the schedules from `cursor` on to `lines`.
void tell_of_due_schedules(Query& query, const std::string& cursor, const std::string& lines,
                           const TellLoss& tell) {
  const auto on_page = [&query, lines, tell](const Result<client::SchedulePage>& page) {
    if (!page.ok()) return tell(page.status());
    std::string all = lines;
    for (const client::ScheduleInfo& info : page.value().schedules)
      all += catching_up_of(info, query.loop().wall_now());
    if (page.value().next.empty()) return tell(all);
    tell_of_due_schedules(query, page.value().next, all, tell);
  };
  query.admin().list_schedules({}, kSchedulesPerRequest, cursor, query.timeout(), on_page);
}

void foresee_release(Query& query, const TellLoss& tell) {
  const auto on_retention = [&query, tell](const Result<std::string>& lines) {
    lines.ok() ? tell_of_due_schedules(query, "", lines.value(), tell) : tell(lines);
  };
  query.admin().center_status(
      query.timeout(), [&query, tell, on_retention](const Result<client::CenterInfo>& center) {
        if (!center.ok()) return tell(center.status());
        if (!center.value().restore_hold) return tell(std::string());
        foresee_retention(query, on_retention);
      });
}

void add_backup_release(Program& program, CLI::App& noun) {
  AfterRestore verb{{},
                    "released: schedules and the retention of topics run again",
                    "unchanged: nothing is on hold"};
  verb.request.mutable_release();
  const auto flags = std::make_shared<LossFlags>(LossFlags{InScripts::kGoesOn});
  flags->add_to(program.add_command(
      noun,
      {.name = "release",
       .summary =
           "End the hold of `restore --hold`: schedules catch up, and topics delete their old "
           "events.\nPrints how many runs and events that affects and, in a terminal, asks for "
           "confirmation.\nNeeds the right admin. Safe to repeat.",
       .examples = "  baton backup release --dry-run\n  baton backup release",
       .formats = {}},
      [verb, flags](const CommonOptions& common) {
        const auto release = [&] { return ask_restored_center(common, verb); };
        return give_up(common, *flags, {"release the hold?", foresee_release, release});
      }));
}

void add_backup_accept_size(Program& program, CLI::App& noun) {
  AfterRestore verb{{},
                    "accepted: the cluster may stay smaller than it was at the backup",
                    "unchanged: the cluster misses no copy and no center"};
  verb.request.mutable_accept_size();
  program.add_command(
      noun,
      {.name = "accept-size",
       .summary =
           "End the warnings that a restored cluster has fewer copies or centers than at the "
           "backup.\nNeeds the right admin. Safe to repeat.",
       .examples = "  baton backup accept-size",
       .formats = {}},
      [verb](CommonOptions common) { return ask_restored_center(std::move(common), verb); });
}

}  // namespace

void add_verbs_after_restore(Program& program, CLI::App& noun) {
  add_backup_release(program, noun);
  add_backup_accept_size(program, noun);
}

}  // namespace baton::commands
