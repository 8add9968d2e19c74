#include "programs/baton/backup/restore.h"

#include <algorithm>
#include <filesystem>
#include <memory>
#include <system_error>

#include <sys/stat.h>

#include "backup/restore/restore.h"
#include "common/base/generations.h"
#include "common/base/messages.h"
#include "common/base/text/time_text.h"
#include "common/net/asio_loop.h"

namespace baton::commands {
namespace {

using backup::RestorePlan;

// The backup exists, so its identity on the disk is compared, which no link or mount can hide.
bool is_inside_backup(const backup::RestoreOptions& options) {
  namespace fs = std::filesystem;
  std::error_code error;
  for (fs::path path = fs::weakly_canonical(fs::absolute(options.out, error), error);
       path.has_relative_path(); path = path.parent_path()) {
    if (fs::equivalent(path, options.backup, error)) return true;
  }
  return false;
}

std::vector<std::string> consequences_of(const RestorePlan& plan) {
  std::vector<std::string> lines{
      "the backup has all that was confirmed before " + rfc3339(plan.began.ms) +
          "; what came later may be missing",
      "tasks that were unfinished then will run again, even if they have finished since: " +
          std::to_string(plan.claimed) + " running and " +
          std::to_string(plan.waiting + plan.unreported) + " waiting"};
  for (const RestorePlan::Shard& shard : plan.shards) {
    if (shard.topic.empty()) continue;
    lines.push_back("topic " + shard.topic + " ends before offset " +
                    std::to_string(shard.end.value()) +
                    (shard.continues ? ", and continues there" : ", and is sealed"));
  }
  return lines;
}

void announce_restore(Output& out, OutputFormat format, const RestorePlan& plan) {
  for (const std::string& line : consequences_of(plan)) {
    if (format == OutputFormat::kTable)
      out.write_line(line);
    else
      print_message(line);
  }
  out.flush();
  if (std::ranges::any_of(plan.shards, &RestorePlan::Shard::continues)) {
    print_message(
        "warning: later offsets of these topics are given out again, to other events. Set back "
        "every reader "
        "that has stored a later offset, or it will skip those events");
  }
  if (plan.lost_records > 0) {
    print_message("warning: " + std::to_string(plan.lost_records) +
                  " records were already damaged when the backup was taken, and stay unreadable");
  }
}

Json restore_json(const RestorePlan& plan, Generation generation) {
  Json managers = Json::array();
  for (const RestorePlan::Manager& manager : plan.managers)
    managers.push_back(
        {{"name", manager.name}, {"directory", manager.directory}, {"bytes", manager.bytes}});
  Json topics = Json::array();
  for (const RestorePlan::Shard& shard : plan.shards) {
    if (!shard.topic.empty())
      topics.push_back(
          {{"name", shard.topic}, {"end", shard.end.value()}, {"sealed", !shard.continues}});
  }
  return {{"cluster", to_string(plan.cluster)},
          {"generation", generation.value()},
          {"began", rfc3339(plan.began.ms)},
          {"bytes", plan.bytes},
          {"claimed", plan.claimed},
          {"waiting", plan.waiting + plan.unreported},
          {"center", plan.center},
          {"managers", std::move(managers)},
          {"topics", std::move(topics)}};
}

// Makes room for the next attempt. The center goes last, since it shows that the restore is unfinished.
void remove_restored(const std::string& out) {
  std::error_code error;
  std::filesystem::remove_all(out + "/managers", error);
  if (!error) std::filesystem::remove_all(out + "/center", error);
  if (error) print_message("delete what is in " + out + " before the next attempt");
}

int run_restore(OutputFormat format, backup::RestoreOptions options) {
  while (options.out.size() > 1 && options.out.back() == '/') options.out.pop_back();
  if (options.out.empty() || is_inside_backup(options)) {
    return usage_error("backup restore",
                       "--to must name a directory outside the backup " + options.backup);
  }
  umask(S_IRWXG | S_IRWXO);
  Output out(stdout);
  std::uint64_t total = 0;
  bool has_written = false;
  options.on_plan = [&](const RestorePlan& plan) {
    total = plan.bytes;
    announce_restore(out, format, plan);
  };
  options.on_progress = [&](std::uint64_t done) {
    has_written = true;
    if (stderr_is_terminal())
      draw_line("restored " + std::to_string(done >> 20) + " of " + std::to_string(total >> 20) +
                " MiB");
  };
  Random random(system_seed());
  const Result<RestorePlan> restored = backup::restore(*leveldb::Env::Default(), random, options);
  if (has_written && stderr_is_terminal()) draw_line("");
  if (!restored.ok()) {
    print_error(restored.status().to_string());
    if (has_written) remove_restored(options.out);
    // No cluster is involved, so an I/O error must not look like one that cannot be reached.
    return restored.status().code() == ErrorCode::kUnavailable
               ? 1
               : exit_code(restored.status().code());
  }
  const RestorePlan& plan = restored.value();
  if (format == OutputFormat::kTable) {
    out.write_line("center: " + plan.center);
    for (const RestorePlan::Manager& manager : plan.managers)
      out.write_line("manager " + manager.name + ": " + manager.directory);
    out.write_line("restored: generation " + std::to_string(options.generation.value()) +
                   "; start a daemon on each of these directories");
  } else {
    print_object(out, format, restore_json(plan, options.generation));
  }
  if (!out.flush()) print_error("standard output was closed");
  return out.ok() ? 0 : 1;
}

}  // namespace

void add_backup_restore(Program& program, CLI::App& noun) {
  const auto options = std::make_shared<backup::RestoreOptions>();
  CLI::App& command = program.add_command(
      noun,
      {.name = "restore",
       .summary = "Turn a backup into the data directories of a new cluster, with one center and "
                  "one copy of\n"
                  "each shard. Tasks that were unfinished at the time of the backup run again. The "
                  "backup is\n"
                  "only read, and the new cluster cannot disturb the old one.",
       .examples = "  baton backup restore /backups/monday --to /srv/restored --generation 2",
       .talks_to_cluster = false},
      [options](const CommonOptions& common) { return run_restore(common.format, *options); });
  command.add_option("DIR", options->backup, "the backup")->type_name("DIR")->required();
  command
      .add_option("--to", options->out,
                  "a new or empty directory, which gets center/ and managers/NAME/")
      ->type_name("DIR")
      ->required();
  command
      .add_option_function<std::uint32_t>(
          "--generation",
          [options](std::uint32_t number) { options->generation = Generation(number); },
          "2 for a cluster's first restore, and a higher number for each later one, so that no "
          "task id, token or cursor is given out twice")
      ->type_name("N")
      ->check(CLI::Range(2U, kGenerationMax.value()))
      ->required();
  command.add_flag("--continue-topics", options->continues_topics,
                   "let topics take events instead of sealing them; offsets after the backup are "
                   "then given out again");
}

}  // namespace baton::commands
